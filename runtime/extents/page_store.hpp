/// PAGE STORE: the pages of one storage node, on one disk (extent_store) or on several (disk_pool).
/// Abstract.
///
/// Threads: free belongs to the thread that writes. Everything else may be called from any thread.
/// losses, read_at_hand, range_at_hand, note_use, digests_of, bytes_by_set, held and status wait
/// for no index.
#pragma once

#include "messages/page_digest.hpp"
#include "messages/vocabulary.hpp"
#include "runtime/extents/page_header.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::extents {

struct new_page {
  std::string page;  ///< 16 bytes
  std::uint32_t replica_set = 0;
  page_item item;
  buffer bytes;
  std::vector<std::uint32_t> block_sums{};  ///< as its writer computed them; empty: not known
};

/// Pages with consecutive ids.
struct page_span {
  std::string first;
  std::uint64_t count = 0;
};

/// Who compares the bytes of a read with their stored checksums.
enum class verifier : std::uint8_t {
  store,
  receiver,  ///< but the store still verifies a range that begins or ends inside a block
};

/// A range of a page.
struct page_range {
  buffer bytes;
  std::uint32_t page_length = 0;
  std::uint32_t replica_set = 0;
  page_item item;
  std::uint32_t crc32c = 0;  ///< of the range as it was written
  bool is_verified = true;
};

struct held_page {
  std::string page;
  std::uint32_t length = 0;
  std::int64_t written_ms = 0;
  /// A hint from the index; only the header is binding. None: an earlier release wrote the row.
  std::optional<page_item> item{};
};

/// A page as whoever reads all of them one after the other finds it.
struct placed_page {
  std::string page;
  std::uint32_t replica_set = 0;
};

/// One of several.
struct disk_status {
  std::string folder;
  bool slow = false;
  bool drains = false;
  bool away = false;
  std::string trouble;  ///< why it is away, or does not drain; for people
  std::uint64_t pages = 0;
  std::uint64_t bytes = 0;
  std::uint64_t room = 0;
  std::uint64_t moved_bytes = 0;
  std::uint64_t capacity = 0;
};

struct store_status {
  std::uint64_t pages = 0;
  std::uint64_t bytes = 0;
  std::uint64_t free_bytes = 0;
  bool full = false;
  std::uint64_t damaged_total = 0;  ///< reads that met a wrong checksum
  std::uint64_t room = 0;           ///< of the free bytes, what pages may take
  std::uint64_t capacity = 0;
  std::vector<disk_status> disks{};  ///< none: it has one
  bool is_opening = false;           ///< some disk is not open yet, so the counts are incomplete
};

class page_store {
public:
  page_store() = default;
  page_store(const page_store&) = delete;
  page_store(page_store&&) = delete;
  page_store& operator=(const page_store&) = delete;
  page_store& operator=(page_store&&) = delete;
  virtual ~page_store() = default;

  /// Gives the pages first … first + count - 1 back to the file system; durable when it returns.
  /// Unknown ones count as freed. Answers how many were held.
  virtual result<std::uint64_t> free(const std::string& first, std::uint64_t count) = 0;

  /// How often a disk has gone away, and its pages with it.
  virtual std::uint64_t losses() const { return 0; }

  /// `length` bytes at `offset`, or to the page's end if 0 or beyond it. Errors: not_found,
  /// damaged.
  virtual result<page_range> read(const std::string& page, std::uint64_t offset,
                                  std::uint64_t length) = 0;

  /// Just that range, if no disk has to be waited for and nothing is wrong with it; else null.
  virtual buffer read_at_hand(const std::string& page, std::uint64_t offset,
                              std::uint64_t length) = 0;

  /// As read(), if no disk has to be waited for and nothing is found wrong.
  virtual std::optional<page_range> range_at_hand(const std::string& page, std::uint64_t offset,
                                                  std::uint64_t length, verifier by) = 0;

  /// Somebody has read it for its bytes, not to check it.
  virtual void note_use(const std::string& /*page*/) {}

  virtual bool holds(const std::string& page) = 0;

  /// Item of a held page, from its header. Errors as of read.
  virtual result<page_item> item_of(const std::string& page) = 0;

  /// Pages of a set with page > after, ascending, at most items_max.
  virtual result<std::vector<held_page>> list(std::uint32_t replica_set, const std::string& after,
                                              std::size_t items_max) = 0;

  /// What is held of a set, by ranges of ids; kept in memory, so that it costs no look at the
  /// index. Empty: nothing.
  virtual range_digests digests_of(std::uint32_t replica_set) = 0;

  /// Held pages of all sets with page > after, ascending, at most items_max.
  virtual result<std::vector<placed_page>> pages_after(const std::string& after,
                                                       std::size_t items_max) = 0;

  /// Of each set of which any page is held.
  virtual std::map<std::uint32_t, std::uint64_t> bytes_by_set() = 0;

  /// Pages, of all sets.
  virtual std::uint64_t held() = 0;

  virtual store_status status() = 0;
};

}  // namespace dunlin::extents
