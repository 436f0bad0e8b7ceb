/// STRIPE READ: decides which fragments to fetch, and rebuilds those that do not come. It knows no
/// clock and no actor.
#pragma once

#include <optional>
#include <set>

#include "messages/byte_chain.hpp"
#include "runtime/coding/codec.hpp"

namespace dunlin::coding {

struct fragment_range {
  std::size_t column = 0;
  std::size_t offset = 0;
  std::size_t length = 0;  ///< 0: the whole fragment, with its trailer

  friend auto operator<=>(const fragment_range&, const fragment_range&) = default;
};

/// Bytes of a fragment, and their CRC32C, with which the caller has compared them.
struct verified_bytes {
  buffer bytes;
  std::uint32_t crc32c = 0;
};

class stripe_core {
public:
  /// Reads a range of a stripe's data.
  stripe_core(code of, std::size_t stripe_bytes, std::size_t offset, std::size_t length);
  /// Rebuilds a whole fragment from the other columns.
  stripe_core(code of, std::size_t column);

  /// The column is asked only when the others are not enough.
  void suspect(std::size_t column) { suspects_.insert(column); }
  /// Stops waiting for what has been asked. Late answers still count.
  void on_slow();
  void on_fetched(const fragment_range& what, result<verified_bytes> got);
  /// Returns what to fetch now, and sets the outcome when that is known.
  std::vector<fragment_range> next();

  /// Fails with not_found or damaged only if more columns than the parity have said so.
  const std::optional<result<byte_chain>>& outcome() const { return outcome_; }
  const std::map<std::size_t, ec>& failures() const { return failures_; }
  const std::set<fragment_range>& awaited() const { return awaited_; }
  bool has_rebuilt() const { return has_rebuilt_; }

private:
  bool has(std::size_t column) const { return wholes_.contains(column) || parts_.contains(column); }
  std::vector<fragment_range> choose_for_rebuild() const;
  result<byte_chain> assemble();
  ec verdict() const;

  code code_;
  std::size_t payload_bytes_ = 0;  ///< 0: not known
  std::vector<fragment_range> wanted_;
  std::set<fragment_range> awaited_;
  std::set<std::size_t> suspects_;
  std::map<std::size_t, ec> failures_;
  fragment_map wholes_, parts_;
  std::optional<result<byte_chain>> outcome_;
  bool has_rebuilt_ = false;
};

}  // namespace dunlin::coding
