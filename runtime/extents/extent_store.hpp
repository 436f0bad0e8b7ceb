/// EXTENT STORE: the pages on one disk, appended to large files (K2, decisions 17 to 19).
///
/// A page is on disk as header and bytes, at a multiple of 4 KiB of some extent file; each 64 KiB
/// of it has a checksum, so that a range is verified without reading the rest. The index (page ->
/// place) is rows of a kv_store in the tables `pages` and `extents`; it is written lazily, because
/// what is younger than an extent's "indexed through" is found again from the headers. The
/// index also keeps the counts, so that opening takes the same steps for any number of pages
/// (docs/decisions/0082).
///
/// Threads: append, sync, the frees, flush and tend belong to one thread at a time (the extent
/// writer). A mutex guards the index, and is never held over a read, a write or a sync of an extent
/// file. The index may wait for the disk, so the counts have a mutex of their own.
#pragma once

#include "runtime/clock.hpp"
#include "runtime/disk/appender.hpp"
#include "runtime/disk/disk.hpp"
#include "runtime/extents/guarded.hpp"
#include "runtime/extents/index_rows.hpp"
#include "runtime/extents/page_counts.hpp"
#include "runtime/extents/page_filter.hpp"
#include "runtime/extents/page_store.hpp"
#include "runtime/extents/pages_at_hand.hpp"
#include "runtime/storage/kv_store.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace dunlin::extents {

struct extent_options {
  std::string folder = "extents";
  std::uint64_t extent_bytes_max = 256u << 20;
  std::uint64_t reserve_bytes_max = 64u
                                    << 20;     ///< kept free: the smaller of it and 5 % of the disk
  std::uint64_t long_page_bytes = 256u << 10;  ///< such a page is written past the page cache
  std::size_t open_files_max = 64;
  std::size_t places_at_hand_max = 26'000;  ///< two tables of about 1 MiB, when they are full
  std::size_t rows_per_commit = 256;        ///< index rows in one lazy transaction
  std::size_t commits_per_checkpoint = 64;
  std::uint64_t bytes_max = 0;  ///< of pages; 0: what the disk takes
  bool has_filter = false;      ///< for may_hold()
  /// So much of the index's files is verified by the opening, and by each later step.
  std::uint64_t verified_bytes_max = 1U << 20U;
  /// Is called, on any thread, when the index turns out to be damaged. It may be null.
  std::function<void()> on_damaged_index{};
  /// Is called when an extent cannot be read. The store keeps the result until it can read all of
  /// them, or is closed. It may be null.
  std::function<std::shared_ptr<void>(const std::string& file)> on_unreadable_extent{};
};

struct walked_page {
  std::string position;  ///< after which a walk goes on
  std::string page;
  std::uint32_t replica_set = 0;
};

struct verified_page {
  buffer bytes;
  std::uint64_t sums = 0;  ///< the sums_digest() of its header
};

class extent_store final : public page_store {
public:
  /// Opens what is there, and finds the pages that the index has missed. tend() checks the older
  /// extents. `index` belongs to this store from now on.
  static result<std::unique_ptr<extent_store>> open(disk& where, std::unique_ptr<kv_store> index,
                                                    const wall_clock& clock, random_source& random,
                                                    extent_options options = {});
  ~extent_store() override;

  /// Puts a page after the others; durable and readable when sync() has succeeded. The same page
  /// with the same bytes again is no error (and replaces a damaged one); with other bytes:
  /// already_exists. disk_full while less than the reserve is free. damaged if the bytes do not
  /// have the given block sums.
  result<void> append(const new_page& page);
  /// Makes every page appended since the last call durable, with one write and one sync. After an
  /// error none of them must be taken for held, and the file is never written again.
  result<void> sync();
  result<std::uint64_t> free(const std::string& first, std::uint64_t count) override;
  /// Frees the first `pages_max` pages of these spans, with one sync for each file. Returns how
  /// many of the first spans have no page left.
  result<std::size_t> free_some(const std::vector<page_span>& spans, std::size_t pages_max);
  /// Frees pages that lie anywhere.
  result<void> free_each(const std::vector<std::string>& pages);
  /// Commits the index rows that wait; call when idle. Once the index has failed, whoever met it,
  /// this answers why: the store must be opened anew.
  result<void> flush();
  /// Does one step of the checks after a start and of renewing the filter, or of gathering the
  /// pages of extents that are less than a quarter alive (F5). No page may wait for a sync. Returns
  /// the time until the next step.
  std::chrono::milliseconds tend(std::chrono::milliseconds now);
  /// Why the index refuses, if it has failed. Touches no disk.
  std::optional<ec> index_failure() const { return health_.failure(); }
  /// How often an extent has turned out to be missing or cut.
  std::uint64_t losses() const override { return losses_; }

  /// False only if the page is not held. Touches no disk.
  bool may_hold(const std::string& page) const;
  /// As status(), but with the free space that the disk reported last. Touches no disk.
  store_status last_status();

  /// Returns the pages behind a position in the order in which they lie on the disk, from the index
  /// alone. The empty position is the beginning, and an empty answer is the end. A walk that begins
  /// before the rows of an earlier release are converted goes by the ids.
  result<std::vector<walked_page>> walk(const std::string& after, std::size_t items_max);
  /// The position that whoever reads all pages has reached; survives restarts.
  std::string read_through();
  /// How many more pages that reader wanted to read before it begins anew. 0: unknown.
  std::uint64_t left_to_read();
  result<void> set_read_through(const std::string& position, std::uint64_t left = 0);
  /// Reads the whole page. As item_of() does, it completes the row of an earlier release.
  result<verified_page> verify(const std::string& page);
  /// Returns the page's sums_digest() from the index, or 0 if an earlier release wrote the row.
  result<std::uint64_t> sums_of(const std::string& page);

  result<page_range> read(const std::string& page, std::uint64_t offset,
                          std::uint64_t length) override;
  buffer read_at_hand(const std::string& page, std::uint64_t offset,
                      std::uint64_t length) override {
    return at_hand_.read(page, offset, length);
  }
  std::optional<page_range> range_at_hand(const std::string& page, std::uint64_t offset,
                                          std::uint64_t length, verifier by) override {
    return at_hand_.range(page, offset, length, by);
  }
  bool holds(const std::string& page) override;
  result<page_item> item_of(const std::string& page) override;

  /// It answers `unavailable` instead of a page that a start has not yet found to be lost, because
  /// another node may free its copy of each listed page.
  result<std::vector<held_page>> list(std::uint32_t replica_set, const std::string& after,
                                      std::size_t items_max) override;
  range_digests digests_of(std::uint32_t replica_set) override;
  result<std::vector<placed_page>> pages_after(const std::string& after,
                                               std::size_t items_max) override;
  std::map<std::uint32_t, std::uint64_t> bytes_by_set() override;
  std::uint64_t held() override;
  store_status status() override;

private:
  using place = page_place;
  /// Appended, not yet written.
  struct pending_page {
    place where;
    std::string header;
    buffer bytes;
    std::string listing;
  };
  struct located {
    place where;
    std::shared_ptr<file> handle;
    std::uint64_t salt = 0;
  };

  extent_store(disk& where, std::unique_ptr<kv_store> index, const wall_clock& clock,
               random_source& random, extent_options options);

  std::vector<held_page> list_rows(std::uint32_t replica_set, const std::string& after,
                                   std::size_t items_max);

  // index; a lock parameter says that the caller holds mutex_
  using lock = std::unique_lock<std::mutex>;
  std::optional<place> find(const lock&, const std::string& page);
  void put_row(const lock&, const std::string& page, const place& where, std::string_view listing);
  void erase_row(const lock&, const std::string& page, const place& where);
  void put_indexed_through(const lock&, std::uint32_t number, std::uint64_t through);
  void count(const lock&, const std::string& page, const place& where);
  extent_row* find_extent(const lock&, std::uint32_t number);
  extent_row& change_extent(const lock&, std::uint32_t number);
  void erase_extent(const lock&, std::uint32_t number);
  std::map<std::uint32_t, extent_row> stored_extents(const lock&);
  void put_counts(const lock&);
  void row_written(const lock&);
  void commit_if_many(const lock&);
  void commit(const lock&);
  result<std::shared_ptr<file>> open_extent(const lock&, std::uint32_t number);
  std::string path_of(std::uint32_t number) const;
  result<page_header> header_of(const std::string& page);
  result<located> locate(const std::string& page);
  result<page_range> read_at(const located& found, const std::string& page, std::uint64_t offset,
                             std::uint64_t length);
  result<disk_space> space();
  std::uint64_t reserve(const disk_space& space) const;
  bool is_short_of_room();
  std::uint64_t room_in(const disk_space& space);

  // opening, in extent_recovery.cpp
  result<void> recover();
  result<bool> load_counts(const lock&);
  result<void> recover_newest();
  result<void> count_anew(const lock&);
  void erase_counts(const lock&, const std::set<std::uint32_t>& files);
  std::size_t count_rows(const lock&);
  result<std::set<std::uint32_t>> extent_files();
  result<void> adopt_extent(const lock&, std::uint32_t number);
  result<bool> read_salt(const lock&, std::uint32_t number);
  static result<void> restore_start(file& data, std::uint32_t number,
                                    std::optional<std::uint64_t> salt);
  result<void> recover_extent(const lock&, std::uint32_t number);
  result<void> scan_extent(const lock&, file& data, std::uint32_t number, std::uint64_t from,
                           std::uint64_t size);
  result<bool> index_found_page(const lock&, file& data, const page_header& header,
                                const place& where);

  // after the opening, in extent_checking.cpp
  bool check_some();
  void verify_index();
  result<void> list_extents();
  result<void> check_extent(std::uint32_t number);
  void forget_behind(const lock&, std::uint32_t number, std::uint64_t size);
  bool order_some_rows();
  bool are_in_their_files(const std::vector<held_page>& pages);

  // the writer's thread, in extent_writing.cpp
  static constexpr std::size_t free_batch = 1024;
  result<void> refuse_if_odd(const new_page& page) const;
  result<void> refuse_if_full(std::uint64_t more);
  result<bool> already_held(const new_page& page);
  result<void> write_page(const new_page& page, std::vector<std::uint32_t> sums,
                          std::int64_t written_ms);
  result<void> make_room(std::uint64_t bytes);
  result<void> start_extent();
  result<void> write_batch(const std::map<std::string, pending_page>& batch);
  result<void> sync_pending();
  result<void> checkpoint_after(std::size_t commits);
  result<void> checkpoint_if_due() { return checkpoint_after(options_.commits_per_checkpoint); }
  void drop_long_pages(const std::map<std::string, pending_page>& durable);
  result<void> index_batch(const std::map<std::string, pending_page>& durable);
  result<void> give_back(const place& where);
  result<void> sync_extents(const std::set<std::uint32_t>& numbers);
  std::map<std::string, place> held_in(const lock&, const std::string& first, std::uint64_t count,
                                       std::size_t pages_max = free_batch);
  result<void> free_batch_of(const std::map<std::string, place>& batch);
  void drop_if_empty(std::uint32_t number);

  // in extent_filtering.cpp
  void add_to_filters(const std::string& page);
  bool renew_filter();

  // in extent_gathering.cpp
  std::set<std::uint32_t> sparse_extents();
  result<std::map<std::string, place>> next_scattered();
  result<void> gather_some();

  disk& disk_;
  const wall_clock& clock_;
  random_source& random_;
  const extent_options options_;
  pages_at_hand at_hand_;  // told under mutex_, so in the order of the index's changes

  std::mutex mutex_;
  std::unique_ptr<kv_store> index_;
  std::unique_ptr<store_background> beside_;  // of the writer's thread; null: index_ has none
  index_health health_;
  std::map<std::uint32_t, extent_row> extents_;  // until has_listed_, only those that were needed
  std::set<std::uint32_t> changed_extents_;      // since the last commit
  std::list<std::pair<std::uint32_t, std::shared_ptr<file>>> open_files_;  // newest use first
  std::size_t rows_waiting_ = 0;
  std::size_t commits_waiting_ = 1;  // those of the last life may not be durable

  std::mutex counts_mutex_;  // is taken after mutex_, and never held over a call to the disk
  page_counts counts_;
  std::uint64_t damaged_ = 0;
  std::optional<disk_space> last_space_;

  std::atomic<std::shared_ptr<page_filter>> filter_;  // null: any page may be held
  std::atomic<std::uint64_t> losses_ = 0;
  std::atomic<bool> is_ordered_ = true;   // every page has its row by position
  std::atomic<bool> is_checked_ = false;  // every extent has been compared with the index

  // of the writer's thread
  std::uint32_t active_ = 0;  // extent that grows, made in this life; 0: none
  std::uint32_t numbers_used_ = 0;
  std::shared_ptr<file> active_file_;
  std::optional<appender> active_writer_;
  std::uint64_t active_end_ = 0;
  std::map<std::string, pending_page> pending_;
  disk_space batch_space_;  // what the disk will have free after the pending pages
  bool has_listed_ = false;
  std::deque<std::uint32_t> unchecked_;    // extents, the missing ones first
  std::vector<std::uint32_t> unreadable_;  // extents whose check has failed
  std::shared_ptr<void> unreadable_report_;
  std::optional<std::uint64_t> unverified_from_ = 0;  // in the index's files
  std::set<std::uint32_t> sparse_;                    // what the present pass empties
  std::string gather_from_;
  std::chrono::milliseconds gather_at_{};
  std::shared_ptr<page_filter> next_filter_;  // has the pages up to filtered_through_
  std::string filtered_through_;
  std::optional<ec> lost_;  // why pages of this batch are gone, until sync() has told
};

}  // namespace dunlin::extents
