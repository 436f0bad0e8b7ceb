/// ROW ACTIVITY: turns the reads of a query into the hashes that a lease names, and finds the
/// leases that a write breaks (docs/decisions/0091).
#pragma once

#include "actors/partition/leases/lease_table.hpp"
#include "actors/partition/machine/row_observer.hpp"

#include <array>
#include <functional>
#include <vector>

namespace dunlin::leases {

inline constexpr std::size_t query_rows_max = 256;

class row_activity final : public row_observer {
public:
  row_activity(lease_table& lent, std::function<time()> clock, std::uint64_t seed);

  void begin_query();
  /// Returns the rows that the query depends on, or none if they are not fit for a lease.
  std::span<const row_hash> end_query();

  bool wants_reads() const override { return is_fit_; }
  void on_read(table where, std::string_view prefix) override;
  void on_visit(table where, std::string_view key) override;
  void on_write(table where, std::string_view key) override;

private:
  row_hash hash_of(table where, std::string_view prefix) const;

  lease_table& lent_;
  node_leases& node_;
  std::function<time()> clock_;
  std::uint64_t seed_;
  /// The lengths of all prefixes that queries have lately read in each table, in ascending order.
  std::array<std::vector<std::uint32_t>, tables_max> lengths_;
  std::vector<row_hash> read_;
  time query_began_{};
  bool is_fit_ = false;
};

}  // namespace dunlin::leases
