/// PAGES AT HAND: reads that wait for no disk, and so may run in any actor's turn (decision 0025).
/// Knows where the pages lie that were written or read last, since the index may have to wait.
/// Thread safe; its lock is never held over a call to a file.
#pragma once

#include "messages/page_id.hpp"
#include "runtime/disk/disk.hpp"
#include "runtime/extents/index_rows.hpp"
#include "runtime/extents/page_store.hpp"
#include "runtime/extents/sector_sums.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace dunlin::extents {

class pages_at_hand {
public:
  struct place {
    page_place where;
    std::weak_ptr<file> extent;  ///< it keeps no file open
    std::uint64_t salt = 0;
  };

  /// Knows at most so many places, and at least the last half of them.
  explicit pages_at_hand(std::size_t places_max) : generation_max_{places_max / 2} {}

  void note(const std::string& page, place at);
  void forget(const std::string& page);

  /// Just these bytes, verified. Null for whatever reason: the store's read() tells it.
  buffer read(const std::string& page, std::uint64_t offset, std::uint64_t length);

  /// As page_store::range_at_hand(). Ranges for a receiver are read on the threads of sockets, and
  /// only one at a time, so that a disk that hangs holds at most one of those threads.
  std::optional<page_range> range(const std::string& page, std::uint64_t offset,
                                  std::uint64_t length, verifier by);

private:
  using key = std::array<char, page_id_bytes>;
  using generation = boost::unordered_flat_map<key, place>;

  static std::optional<key> key_of(const std::string& page);
  std::optional<place> find(const std::string& page);
  void keep(const key& id, place at);
  buffer read_sectors(file& data, const place& at, const std::string& page, std::uint64_t offset,
                      std::uint64_t length);

  const std::size_t generation_max_;
  std::mutex guard_;
  generation young_, old_;  // a full young one replaces the old; what is used moves to the young
  sector_sums sums_;
  std::atomic<bool> reads_for_receiver_ = false;
};

}  // namespace dunlin::extents
