/// BUFFERED STORE: a bounded, sorted table in memory in front of another store
/// (docs/decisions/0092). It takes all writes, caches rows that were written or read, and remembers
/// the key ranges in which it has every row. No result depends on what it holds.
///
/// commit() writes all changed rows first, so it means what it means in any store. The owner gains
/// by committing rarely: a row reaches the other store once however often it has changed, and not
/// at all if it was erased again. Nothing else may write to the other store.
#pragma once

#include "runtime/storage/key_ranges.hpp"
#include "runtime/storage/kv_store.hpp"
#include "runtime/storage/row_memory.hpp"

#include <bitset>
#include <map>
#include <utility>
#include <vector>

namespace dunlin {

class buffered_store final : public kv_store {
public:
  /// The values of the tables in `uncached` leave the memory as soon as they are written. A store
  /// without `memory` has its own.
  explicit buffered_store(std::shared_ptr<kv_store> below, std::shared_ptr<row_memory> memory = {},
                          std::bitset<tables_max> uncached = {});

  std::optional<std::string> get(table where, std::string_view key) override;
  void put(table where, std::string_view key, std::string_view value) override;
  void erase(table where, std::string_view key) override;
  void scan(table where, std::string_view from, const visitor& visit) override;
  void scan_back(table where, std::string_view from, const visitor& visit) override;
  void commit() override;
  /// Keeps the changed rows.
  void release_memory() override;

  void checkpoint() override { below_->checkpoint(); }
  bool wants_checkpoint() const override { return below_->wants_checkpoint(); }
  /// Does not count the changed rows.
  std::uint64_t used_bytes() override { return below_->used_bytes(); }
  std::uint64_t spare_bytes() override { return below_->spare_bytes(); }
  bool shrink() override { return below_->shrink(); }
  bool has_checksums() const override { return below_->has_checksums(); }
  bool require_checksums() override { return below_->require_checksums(); }
  std::unique_ptr<store_background> background() override { return below_->background(); }

  /// Returns whether so much has changed that a later commit would take too long.
  bool wants_commit() const;
  /// Writes a part of the changed rows into the open transaction, and returns true when so few are
  /// left that a commit is short. Each call leaves fewer than the one before, whatever has changed
  /// in between.
  bool prepare_commit();

  /// Frees the cache if nothing was read since the last call, or if the node is short of memory.
  void release_unused_memory();
  /// Each changed row counts 1 KiB more than its size.
  std::uint64_t changed_bytes() const { return changed_.bytes(); }
  std::uint64_t cached_bytes() const { return cached_.bytes(); }

private:
  struct row {
    std::string value;
    bool is_changed = false;
  };
  using row_map = std::map<std::string, row, std::less<>>;
  /// For each changed key, whether the other store may have a row. A key that is missing in the
  /// row_map was erased.
  using change_map = std::map<std::string, bool, std::less<>>;
  struct table_rows {
    row_map rows;
    change_map changes;
    key_ranges complete;                 ///< `rows` has all rows with these keys
    std::vector<std::string> last_read;  ///< the cached rows of a table that keeps no others
  };
  class reading;

  std::optional<std::string> load(table where, std::string_view key);
  void scan_below(table where, std::string_view from, const visitor& visit, bool learns);
  bool may_cache(table where, std::string_view value) const;
  void cache(table where, table_rows& of, row_map::const_iterator before, std::string_view key,
             std::string_view value);
  void forget_last_read(table_rows& of);
  void note_complete(table_rows& of, std::string_view first, std::string end);
  bool is_cache_full() const;
  void drop_cache();

  void note_change(table_rows& of, std::string_view key, bool may_be_stored);
  change_map::iterator forget_change(table_rows& of, change_map::iterator change);
  void bound_changes();
  void write_down_to(std::uint64_t work);
  void write(table where, table_rows& of, const std::string& key);

  std::shared_ptr<kv_store> below_;
  std::shared_ptr<row_memory> memory_;
  std::bitset<tables_max> uncached_;
  std::uint64_t commit_work_, cached_bytes_max_;
  memory_pool::share changed_, cached_;

  std::map<table, table_rows> tables_;
  std::uint64_t written_work_ = 0;            // in the open transaction
  std::optional<std::uint64_t> left_work_;    // after the last step of prepare_commit()
  std::pair<table, std::string> next_write_;  // the next step continues here
  int open_reads_ = 0;
  bool was_read_ = false;
};

}  // namespace dunlin
