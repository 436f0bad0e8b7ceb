#include "runtime/storage/buffered_store.hpp"

#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <iterator>

namespace dunlin {

namespace {

/// A node of a map, and what the allocator adds to it and to its strings.
constexpr std::uint64_t row_overhead_bytes = 144;

/// A changed key counts for more than its memory, because it may be the only change of its page.
/// The same sum thus bounds the memory, the work of a commit and the room that it needs on the
/// disk.
constexpr std::uint64_t change_overhead_bytes = 1024;
/// A commit of this much takes a few milliseconds, for which the owner answers nothing.
constexpr std::uint64_t commit_work_max = 2U << 20U;
constexpr std::uint64_t steps_of_a_commit = 8;

/// A full cache is freed at once, which must not take long either.
constexpr std::uint64_t store_cache_bytes_max = 16U << 20U;
constexpr std::size_t cached_value_bytes_max = 16U << 10U;
/// Longer scans are listings and background walks, which rarely come back to a row.
constexpr std::size_t cached_rows_of_a_scan = 64;

/// A command reads the rows of its object several times, but the next one has another object, and
/// near caches serve the popular ones. Searching among many cached rows would cost more than it
/// saves.
bool keeps_only_last_read(table where) { return where == table::objects; }
constexpr std::size_t rows_of_last_read = 2;

std::uint64_t memory_of_row(std::string_view key, const std::string& value) {
  return key.size() + value.capacity() + row_overhead_bytes;
}

}  // namespace

/// A visitor may read the store. Such a nested read leaves the cache as it is, because the outer
/// scan points into it.
class buffered_store::reading {
public:
  explicit reading(buffered_store& store) : store_(store) {
    const auto is_outermost = store.open_reads_++ == 0;
    // Freeing a small cache costs a pass over the changed rows, and hardly helps the node.
    if (is_outermost && store.is_cache_full() &&
        store.cached_bytes() >= store.cached_bytes_max_ / 16)
      store.drop_cache();
    learns_ = is_outermost && !store.is_cache_full();
    store.was_read_ = true;
  }
  ~reading() { --store_.open_reads_; }
  reading(const reading&) = delete;
  reading& operator=(const reading&) = delete;

  bool learns() const { return learns_; }

private:
  buffered_store& store_;
  bool learns_ = false;
};

buffered_store::buffered_store(std::shared_ptr<kv_store> below, std::shared_ptr<row_memory> memory,
                               std::bitset<tables_max> uncached)
    : below_(std::move(below)),
      memory_(memory ? std::move(memory) : std::make_shared<row_memory>()),
      uncached_(uncached),
      commit_work_(
          std::clamp(memory_->changed.bytes_max() / 8, change_overhead_bytes, commit_work_max)),
      cached_bytes_max_(std::min(memory_->cached.bytes_max() / 4, store_cache_bytes_max)),
      changed_(memory_->changed),
      cached_(memory_->cached) {}

// ---- reading ----

std::optional<std::string> buffered_store::get(table where, std::string_view key) {
  was_read_ = true;
  const auto& of = tables_[where];
  if (const auto found = of.rows.find(key); found != of.rows.end()) return found->second.value;
  if (of.complete.contains(key) || of.changes.contains(key)) return std::nullopt;
  return load(where, key);
}

std::optional<std::string> buffered_store::load(table where, std::string_view key) {
  const reading read(*this);
  if (!read.learns()) return below_->get(where, key);
  std::optional<std::string> found;
  std::string next;
  if (uncached_[static_cast<std::size_t>(where)]) {
    found = below_->get(where, key);
    next = key_ranges::after(key);
  } else {
    // This costs no more than a get, and also tells how far there are no rows.
    below_->scan(where, key, [&](std::string_view stored, std::string_view value) {
      if (stored == key)
        found = value;
      else
        next = stored;
      return false;
    });
  }
  auto& of = tables_[where];
  if (keeps_only_last_read(where)) forget_last_read(of);
  if (!found)
    note_complete(of, key, std::move(next));
  else if (may_cache(where, *found))
    cache(where, of, of.rows.end(), key, *found);
  return found;
}

void buffered_store::scan(table where, std::string_view from, const visitor& visit) {
  const reading read(*this);
  const auto& of = tables_[where];
  const auto* end = of.complete.end_of(from);
  // The visitor may change the string behind `from`, which is used again after the scan.
  if (end == nullptr) return scan_below(where, std::string(from), visit, read.learns());
  for (auto at = of.rows.lower_bound(from);
       at != of.rows.end() && key_ranges::is_before(at->first, *end); ++at)
    if (!visit(at->first, at->second.value)) return;
  if (!end->empty()) scan_below(where, std::string(*end), visit, read.learns());
}

void buffered_store::scan_below(table where, std::string_view from, const visitor& visit,
                                bool learns) {
  auto& of = tables_[where];
  if (learns && keeps_only_last_read(where)) forget_last_read(of);
  auto at = of.rows.lower_bound(from);
  auto goes_on = true;
  const auto visit_own_before = [&](const std::string_view* key) {
    for (; goes_on && at != of.rows.end() && (key == nullptr || at->first < *key); ++at)
      goes_on = visit(at->first, at->second.value);
  };
  // The first stored key that may be missing in memory. None: there is none so far.
  std::optional<std::string> end;
  if (!learns) end = from;
  auto room = keeps_only_last_read(where) ? rows_of_last_read : cached_rows_of_a_scan;
  below_->scan(where, from, [&](std::string_view key, std::string_view value) {
    visit_own_before(&key);
    const auto own = goes_on ? at : of.rows.lower_bound(key);
    if (own != of.rows.end() && own->first == key) {
      goes_on = goes_on && visit(key, own->second.value);
      at = std::next(own);
    } else if (!of.changes.contains(key)) {
      if (!end && (room-- == 0 || !may_cache(where, value))) end = key;
      if (!end) cache(where, of, own, key, value);
      goes_on = goes_on && visit(key, value);
    }
    if (!goes_on && !end) end = key_ranges::after(key);
    return goes_on;
  });
  if (end != from) note_complete(of, from, std::move(end).value_or(""));
  visit_own_before(nullptr);
}

void buffered_store::scan_back(table where, std::string_view from, const visitor& visit) {
  const reading read(*this);
  const auto& of = tables_[where];
  auto at = std::make_reverse_iterator(of.rows.upper_bound(from));
  auto goes_on = true;
  const auto visit_own_down_to = [&](std::string_view key) {
    for (; goes_on && at != of.rows.rend() && at->first >= key; ++at)
      goes_on = visit(at->first, at->second.value);
  };
  below_->scan_back(where, from, [&](std::string_view key, std::string_view value) {
    visit_own_down_to(key);
    if (goes_on && !of.rows.contains(key) && !of.changes.contains(key)) goes_on = visit(key, value);
    return goes_on;
  });
  visit_own_down_to({});
}

// ---- the cache ----

bool buffered_store::may_cache(table where, std::string_view value) const {
  return !uncached_[static_cast<std::size_t>(where)] && value.size() <= cached_value_bytes_max &&
         !is_cache_full();
}

void buffered_store::cache(table where, table_rows& of, row_map::const_iterator before,
                           std::string_view key, std::string_view value) {
  const auto made = of.rows.emplace_hint(before, key, row{std::string(value)});
  cached_.replace(0, memory_of_row(key, made->second.value));
  if (keeps_only_last_read(where)) of.last_read.emplace_back(key);
}

void buffered_store::forget_last_read(table_rows& of) {
  for (const auto& key : of.last_read)
    if (const auto at = of.rows.find(key); at != of.rows.end() && !at->second.is_changed) {
      cached_.replace(memory_of_row(key, at->second.value), 0);
      of.rows.erase(at);
    }
  of.last_read.clear();
  cached_.replace(std::exchange(of.complete, {}).bytes(), 0);
}

void buffered_store::note_complete(table_rows& of, std::string_view first, std::string end) {
  const auto before = of.complete.bytes();
  of.complete.add(first, std::move(end));
  cached_.replace(before, of.complete.bytes());
}

bool buffered_store::is_cache_full() const {
  return cached_.bytes() >= cached_bytes_max_ || memory_->cached.is_full();
}

// The rows that are used all the time come back with one statement each, so it is not worth
// tracking which ones they are.
void buffered_store::drop_cache() {
  if (cached_.bytes() == 0) return;
  for (auto at = tables_.begin(); at != tables_.end();) {
    auto& of = at->second;
    if (of.changes.empty()) {
      at = tables_.erase(at);
      continue;
    }
    std::erase_if(of.rows, [](const auto& one) { return !one.second.is_changed; });
    of.complete = {};
    ++at;
  }
  cached_.replace(cached_.bytes(), 0);
}

void buffered_store::release_unused_memory() {
  const auto is_short = memory_->cached.bytes() > memory_->cached.bytes_max() / 4 * 3;
  if (!std::exchange(was_read_, false) || is_short) drop_cache();
}

void buffered_store::release_memory() {
  drop_cache();
  below_->release_memory();
}

// ---- changing ----

void buffered_store::put(table where, std::string_view key, std::string_view value) {
  DUNLIN_ASSERT(open_reads_ == 0);
  auto& of = tables_[where];
  auto at = of.rows.lower_bound(key);
  if (at == of.rows.end() || at->first != key) {
    at = of.rows.emplace_hint(at, key, row{});
    note_change(of, key, !of.complete.contains(key));
  } else if (at->second.is_changed) {
    changed_.replace(memory_of_row(key, at->second.value), 0);
  } else {
    cached_.replace(memory_of_row(key, at->second.value), 0);
    note_change(of, key, true);
  }
  at->second = {std::string(value), true};
  changed_.replace(0, memory_of_row(key, at->second.value));
  bound_changes();
}

void buffered_store::erase(table where, std::string_view key) {
  DUNLIN_ASSERT(open_reads_ == 0);
  auto& of = tables_[where];
  const auto at = of.rows.find(key);
  if (at == of.rows.end()) {
    if (!of.complete.contains(key)) note_change(of, key, true);
    return bound_changes();
  }
  if (at->second.is_changed) {
    changed_.replace(memory_of_row(key, at->second.value), 0);
    if (const auto change = of.changes.find(key); !change->second) forget_change(of, change);
  } else {
    cached_.replace(memory_of_row(key, at->second.value), 0);
    note_change(of, key, true);
  }
  of.rows.erase(at);
  bound_changes();
}

/// An earlier change of the key knows better whether it is stored.
void buffered_store::note_change(table_rows& of, std::string_view key, bool may_be_stored) {
  if (!of.changes.emplace(key, may_be_stored).second) return;
  changed_.replace(0, key.size() + change_overhead_bytes);
}

buffered_store::change_map::iterator buffered_store::forget_change(table_rows& of,
                                                                   change_map::iterator change) {
  changed_.replace(change->first.size() + change_overhead_bytes, 0);
  return of.changes.erase(change);
}

// ---- writing ----

// The owner may be in the middle of a change, so this does not commit.
void buffered_store::bound_changes() {
  if (changed_bytes() <= 2 * commit_work_ && !memory_->changed.is_full()) return;
  DUNLIN_REACHED("rows.written_for_room");
  write_down_to(0);
}

bool buffered_store::wants_commit() const {
  return left_work_ || written_work_ + changed_bytes() >= commit_work_;
}

bool buffered_store::prepare_commit() {
  const auto step = commit_work_ / steps_of_a_commit;
  const auto left = std::min(left_work_.value_or(UINT64_MAX), changed_bytes());
  if (left <= step) return true;
  DUNLIN_REACHED("rows.written_in_steps");
  left_work_ = left - step;
  write_down_to(left - step);
  return false;
}

void buffered_store::commit() {
  write_down_to(0);
  below_->commit();
  written_work_ = 0;
  left_work_.reset();
  next_write_ = {};
}

// It goes round in the order of the keys, so that the rows which change all the time are not
// written in every step.
void buffered_store::write_down_to(std::uint64_t work) {
  const auto before = changed_bytes();
  while (changed_bytes() > work) {
    auto next = tables_.lower_bound(next_write_.first);
    if (next == tables_.end()) next = tables_.begin();
    if (next->first != next_write_.first) next_write_ = {next->first, {}};
    auto& of = next->second;
    auto at = of.changes.lower_bound(next_write_.second);
    for (; at != of.changes.end() && changed_bytes() > work; at = forget_change(of, at))
      write(next->first, of, at->first);
    if (at != of.changes.end())
      next_write_.second = at->first;
    else
      next_write_ = {static_cast<table>(static_cast<int>(next->first) + 1), {}};
  }
  written_work_ += before - changed_bytes();
}

void buffered_store::write(table where, table_rows& of, const std::string& key) {
  const auto at = of.rows.find(key);
  if (at == of.rows.end()) return below_->erase(where, key);
  const auto& value = at->second.value;
  below_->put(where, key, value);
  changed_.replace(memory_of_row(key, value), 0);
  if (may_cache(where, value) && !keeps_only_last_read(where)) {
    at->second.is_changed = false;
    return cached_.replace(0, memory_of_row(key, value));
  }
  of.rows.erase(at);
  const auto before = of.complete.bytes();
  // Cutting a range in two takes memory.
  if (is_cache_full())
    of.complete = {};
  else
    of.complete.remove(key);
  cached_.replace(before, of.complete.bytes());
}

}  // namespace dunlin
