/// DISK POOL: the pages of a node with several disks, each an extent store with an index of its own
/// (docs/decisions/0036). The first is in the node's folder, and fails with the node. Any other may
/// go away and come back while the node runs; pages move among them by disk_choice.hpp.
///
/// Threads as in page_store.hpp. Whatever is asked while a page moves finds it on one disk at
/// least.
#pragma once

#include "runtime/extents/disk_choice.hpp"
#include "runtime/extents/extent_store.hpp"
#include "runtime/extents/page_heat.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

namespace dunlin::extents {

struct opened_disk {
  std::shared_ptr<extent_store> store;  ///< null: it cannot be used
  std::string trouble{};                ///< why not, for people
  /// Open files outlive a folder that was removed. Null: it always is.
  std::function<result<bool>()> is_there{};
};

struct pool_disk {
  std::string folder;
  bool slow = false;
  bool drains = false;
  std::function<opened_disk()> open;
};

class disk_pool final : public page_store {
public:
  using time = std::chrono::milliseconds;

  /// Opens all; the first one must open. `bytes_per_second`: that are moved at most.
  disk_pool(std::vector<pool_disk> disks, std::uint64_t bytes_per_second);

  // disk_pool.cpp
  result<void> append(const new_page& page) override;
  result<void> sync() override;
  result<std::uint64_t> free(const std::string& first, std::uint64_t count) override;
  result<std::size_t> free_some(const std::vector<page_span>& spans,
                                std::size_t pages_max) override;
  result<void> flush() override;
  std::optional<ec> index_failure() const override { return home()->index_failure(); }
  std::uint64_t losses() const override { return losses_; }

  // disk_pool_tending.cpp
  std::optional<time> tend(time now) override;

  // disk_pool_reading.cpp
  result<page_range> read(const std::string& page, std::uint64_t offset,
                          std::uint64_t length) override;
  buffer read_at_hand(const std::string& page, std::uint64_t offset, std::uint64_t length) override;
  void note_use(const std::string& page) override;
  bool holds(const std::string& page) override;
  result<page_item> item_of(const std::string& page) override;
  result<std::vector<held_page>> list(std::uint32_t replica_set, const std::string& after,
                                      std::size_t items_max) override;
  range_digests digests_of(std::uint32_t replica_set) override;
  result<std::vector<placed_page>> pages_after(const std::string& after,
                                               std::size_t items_max) override;
  std::string read_through() override { return home()->read_through(); }
  result<void> set_read_through(const std::string& page) override {
    return home()->set_read_through(page);
  }
  std::map<std::uint32_t, std::uint64_t> bytes_by_set() override;
  std::uint64_t held() override;
  store_status status() override;

private:
  using shared_extents = std::shared_ptr<extent_store>;

  struct slot {
    pool_disk is;
    // Under guard_.
    shared_extents store{};  ///< null: it is away
    std::string trouble{};
    std::uint64_t moved_bytes = 0;
    // Of the writer's thread.
    std::function<result<bool>()> is_there{};
    int faults = 0;     ///< one after the other
    time not_before{};  ///< to be opened, or looked through for pages to move
    std::string cursor{};
    std::uint64_t stuck = 0;  ///< pages before the cursor that should have moved
    bool moved_any = false;   ///< before the cursor
  };
  struct carried {
    std::string page;
    std::size_t from = 0, to = 0;
    std::uint64_t length = 0;
  };
  using chooser = std::function<std::optional<std::size_t>(disk_row, std::uint64_t length)>;

  /// By slot; null: away.
  std::vector<shared_extents> stores() const;
  shared_extents store_of(std::size_t place) const;
  shared_extents home() const { return store_of(0); }
  std::vector<disk_facts> facts() const;
  std::optional<std::size_t> holder(const std::string& page) const;

  void attach(std::size_t place);
  void detach(std::size_t place, std::string why);
  void set_trouble(std::size_t place, std::string text);
  /// Passes it on; a disk that fails again and again is detached.
  result<void> judged(std::size_t place, result<void> outcome);

  /// Asks again if a page has moved meanwhile: it may have been on no disk when that was asked.
  template <class Look>
  auto steadily(Look look) const {
    for (;;) {
      const auto before = moves_.load();
      auto seen = look(stores());
      if (before == moves_.load()) return seen;
    }
  }

  void watch_disks();
  void drop_doubles();
  void keep_one(const std::string& page, const std::vector<std::size_t>& places);
  bool copy(const std::string& page, std::size_t from, std::vector<disk_facts>& disks,
            const chooser& choose, std::vector<carried>& done);
  void copy_hot(std::vector<disk_facts>& disks, std::vector<carried>& done);
  bool copy_cold(std::size_t from, std::vector<disk_facts>& disks, std::vector<carried>& done);
  void end_pass(std::size_t from);
  std::uint64_t finish_moves(const std::vector<carried>& copied);

  const std::uint64_t bytes_per_second_;
  bool has_classes_ = false;
  mutable std::mutex guard_;
  std::vector<slot> slots_;
  std::atomic<std::uint64_t> moves_ = 0;
  std::atomic<std::uint64_t> losses_ = 0;
  page_heat heat_;

  // Of the writer's thread.
  std::map<std::string, std::size_t> unsynced_;
  time now_{}, cooled_{};
  /// Where the search for pages that two disks have goes on; none: it is through.
  std::optional<std::string> doubles_after_;
};

}  // namespace dunlin::extents
