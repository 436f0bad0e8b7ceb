/// MEMBER TABLE: one daemon's view, with digests by which two find where theirs differ (D2).
#pragma once

#include "actors/discovery/member.hpp"

#include <array>
#include <map>
#include <memory>
#include <set>

namespace dunlin::discovery {

inline constexpr std::size_t shelves = 16;
using digests = std::array<std::uint64_t, shelves>;
std::size_t shelf_of(const std::string& key);

/// All nodes stand on each of several rings, in the order of a hash of their names.
struct ring_place {
  std::uint64_t position;
  std::size_t node;  ///< for member_table::node()
  auto operator<=>(const ring_place&) const = default;
};
inline constexpr std::size_t rings_max = 7;
std::uint64_t position_of(const std::string& key, std::size_t ring);

/// The nodes that a daemon begins with. It never changes, so daemons of one process can share it.
struct roster {
  explicit roster(std::vector<member> nodes);
  std::vector<member> all;  ///< by key
  digests sums{};
  std::array<std::vector<ring_place>, rings_max> rings;  ///< each ascending
};

class member_table {
public:
  explicit member_table(std::shared_ptr<const roster> founders);

  const member* find(const std::string& key) const;
  void put(member one);
  /// From now on it is in no digest and told to nobody, until it is put again.
  void retire(const std::string& key);
  bool is_retired(const std::string& key) const { return retired_.contains(key); }
  /// Not of founders.
  void forget(const std::string& key);
  bool is_founder(const std::string& key) const { return founder(key) != nullptr; }

  std::size_t nodes() const { return founders_->all.size() + joined_.size(); }
  const member& node(std::size_t index) const;
  const roster& founders() const { return *founders_; }
  std::size_t leases() const { return leases_; }
  const digests& sums() const { return sums_; }
  /// Those that are not as the roster has them.
  const std::map<std::string, member>& changed() const { return changed_; }

  template <class Visit>
  void each(Visit visit) const {
    for (const auto& one : founders_->all)
      if (!changed_.contains(one.key)) visit(one);
    for (const auto& [key, one] : changed_)
      visit(one);
  }

private:
  const member* founder(const std::string& key) const;

  std::shared_ptr<const roster> founders_;
  std::map<std::string, member> changed_;
  std::vector<std::string> joined_;
  std::set<std::string> retired_;
  std::size_t leases_ = 0;
  digests sums_;
};

}  // namespace dunlin::discovery
