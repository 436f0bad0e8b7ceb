#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/history.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/module_rows.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/shares.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/page_id.hpp"
#include "messages/set_id.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::machine {

/// Far above any upload's life: no commit comes later than this after its pages were fenced.
static constexpr std::int64_t fence_life_ms = 30ll * 24 * 3600 * 1000;
/// Four times the life of a plan.
static constexpr std::int64_t plan_memory_ms = 48ll * 3600 * 1000;
static constexpr std::size_t fences_forgotten_at_once = 64;

static std::string item_row(const v1::Item& item) {
  return keys::item(item.bucket_id(), item.key(), item.upload_id());
}

struct range_row {
  std::string row;  // ends with the last page of the range
  std::string value;
};

/// The row of an item in fences or garbage_items that may share a page with `run`: the first one
/// whose last page is not below the run's first, since the rows of an item never overlap.
static std::optional<range_row> candidate(const context& at, table where, std::string_view of_item,
                                          const v1::PageRun& run) {
  const auto of_set = keys::pages(of_item, run.replica_set(), {});
  std::optional<range_row> found;
  at.store.scan(where, keys::pages(of_item, run.replica_set(), run.first_page()),
                [&](std::string_view row, std::string_view value) {
                  if (row.starts_with(of_set)) found = {std::string(row), std::string(value)};
                  return false;
                });
  return found;
}

struct fence_row {
  std::string row;
  v1::FenceRecord record;
};

static std::optional<fence_row> find_fence(const context& at, std::string_view of_item,
                                           const v1::PageRun& run) {
  const auto found = candidate(at, table::fences, of_item, run);
  if (!found) return std::nullopt;
  auto record = context::parse<v1::FenceRecord>(found->value);
  if (record.first_page() > *page_run::last_page(run)) return std::nullopt;
  return fence_row{found->row, std::move(record)};
}

bool fenced(const context& at, const v1::Item& item, const v1::Layout& layout) {
  const auto of_item = item_row(item);
  return std::any_of(layout.runs().begin(), layout.runs().end(), [&](const v1::PageRun& run) {
    return find_fence(at, of_item, run).has_value();
  });
}

static bool in_garbage(const context& at, std::string_view of_item, const v1::PageRun& run) {
  const auto found = candidate(at, table::garbage_items, of_item, run);
  return found && found->value <= *page_run::last_page(run);
}

std::vector<v1::Layout> referenced(const context& at, const v1::Item& item) {
  if (auto pages = pages_of_row(at, item)) return {std::move(*pages)};
  std::vector<v1::Layout> layouts;
  if (item.upload_id().empty()) {
    if (auto object = find_object(at, item.bucket_id(), item.key()))
      layouts.push_back(std::move(*object->record.mutable_layout()));
    return layouts;
  }
  each(at.store, table::parts, item_row(item), [&](std::string_view, std::string_view value) {
    layouts.push_back(context::parse<v1::PartRecord>(value).layout());
    return true;
  });
  return layouts;
}

/// Returns whether a copy or a noncurrent version needs a page of the run.
static bool is_indexed(const context& at, const v1::Item& item, const v1::PageRun& run) {
  return !shared_pages(at, item, run).runs().empty() ||
         (item.upload_id().empty() &&
          !noncurrent_pages(at, {item.bucket_id(), item.key()}, page_range_of(run)).runs().empty());
}

bool buried(const context& at, const v1::Item& item, const v1::Layout& layout) {
  return std::any_of(layout.runs().begin(), layout.runs().end(), [&](const v1::PageRun& run) {
    return in_garbage(at, item_row(item), run) || is_indexed(at, item, run);
  });
}

v1::Layout queued_garbage(const context& at, const v1::Item& item) {
  const auto of_item = item_row(item);
  v1::Layout all;
  each(at.store, table::garbage_items, of_item, [&](std::string_view row, std::string_view first) {
    row.remove_prefix(of_item.size());  // the replica set and the last page follow
    auto& run = *all.add_runs();
    run.set_replica_set(static_cast<std::uint32_t>(keys::read_number(row.substr(0, 8)) >> 32U));
    run.set_first_page(std::string(first));
    run.set_page_bytes(1);
    run.set_length(page_distance(run.first_page(), std::string(row.substr(4))).value_or(0) + 1);
    return all.runs_size() < static_cast<int>(items_max);
  });
  return all;
}

void take_fence(context& at, const std::string& row, v1::FenceRecord record) {
  // All rows expire at one age, so those of plans are dated back.
  const auto age_ms =
      record.of_plan() && has_rules_of_17(at.state) ? fence_life_ms - plan_memory_ms : 0;
  record.set_since_ms(std::max<std::int64_t>(at.elapsed_ms() - age_ms, 0));
  at.put(table::fences, row, record);
  const auto since = static_cast<std::uint64_t>(record.since_ms());
  at.store.put(table::fence_times, keys::number(since) + row, {});
}

void take_garbage(context& at, const v1::GarbageRecord& record) {
  // A debt may arrive twice, which does no harm.
  if (record.has_debt()) return at.bury(record.item(), record.debt());
  const auto is_new = [&](const v1::PageRun& run) {
    return page_run::last_page(run) && !in_garbage(at, item_row(record.item()), run);
  };
  if (record.item().bucket_id().size() == keys::id_bytes &&
      std::ranges::all_of(record.layout().runs(), is_new))
    at.bury(record.item(), record.layout());
}

static void fence(context& at, std::string_view of_item, const v1::PageRun& run) {
  auto first = run.first_page();
  auto last = *page_run::last_page(run);
  while (const auto other = find_fence(at, of_item, run)) {  // rows of an item must not overlap
    first = std::min(first, other->record.first_page());
    last = std::max(last, other->row.substr(other->row.size() - keys::id_bytes));
    at.store.erase(table::fences, other->row);
  }
  v1::FenceRecord record;
  record.set_first_page(first);
  take_fence(at, keys::pages(of_item, run.replica_set(), last), std::move(record));
}

/// A few of the oldest fences go with every new one, so that the table stays bounded.
void forget_old_fences(context& at) {
  std::vector<std::string> old;
  at.store.scan(table::fence_times, {}, [&](std::string_view row, std::string_view) {
    const auto since = static_cast<std::int64_t>(keys::read_number(row.substr(0, 8)));
    if (since + fence_life_ms > at.elapsed_ms()) return false;
    old.emplace_back(row);
    return old.size() < fences_forgotten_at_once;
  });
  for (const auto& row : old) {
    at.store.erase(table::fence_times, row);
    const auto fence_key = row.substr(8);
    const auto record = at.get<v1::FenceRecord>(table::fences, fence_key);
    // A younger fence may have taken its row.
    const auto since = static_cast<std::int64_t>(keys::read_number(row.substr(0, 8)));
    if (record && record->since_ms() == since) at.store.erase(table::fences, fence_key);
  }
}

static status::Status check(const context& at, const v1::FencePages& command) {
  const auto& item = command.item();
  const auto upload_size = item.upload_id().size();
  if (upload_size != 0 && upload_size != keys::id_bytes) return status::INVALID;
  if (command.runs_size() == 0 || command.runs_size() > static_cast<int>(items_max))
    return status::INVALID;
  for (const auto& run : command.runs())
    if (!page_run::last_page(run) ||
        (classes::column_of(run.replica_set()) != 0 && !planted(bug::fence_by_own_column)))
      return status::INVALID;
  return at.owns(item.bucket_id(), item.key());
}

v1::CommandReply apply(context& at, const v1::FencePages& command) {
  if (const auto code = check(at, command); code != status::OK) return reply(code);
  forget_old_fences(at);
  const auto of_item = item_row(command.item());
  auto layouts = referenced(at, command.item());
  layouts.push_back(lent_pages(at, command.item()));
  auto answer = reply(status::OK);
  for (const auto& run : command.runs()) {
    const bool named =
        std::any_of(layouts.begin(), layouts.end(),
                    [&](const v1::Layout& layout) { return page_run::overlap(layout, run); }) ||
        is_indexed(at, command.item(), run);
    if (named) DUNLIN_REACHED("machine.named_since_sweeper_looked");
    const bool kept =
        in_garbage(at, of_item, run) || (named && !planted(bug::fence_trusts_look_up));
    answer.add_kept(kept);
    if (kept) {
      DUNLIN_REACHED("machine.fence_refused");
      answer.set_status(status::REFERENCED);
    } else {
      DUNLIN_REACHED("machine.fence_committed");
      fence(at, of_item, run);
    }
  }
  answer.set_tick(at.next_tick());
  return answer;
}

/// Fences that touch each other are separate rows.
static bool is_wholly_fenced(const context& at, std::string_view of_item, v1::PageRun run) {
  const auto last = *page_run::last_page(run);
  run.set_page_bytes(1);
  for (;;) {
    run.set_length(1);
    const auto found = find_fence(at, of_item, run);
    if (!found) return false;
    const auto reaches = found->row.substr(found->row.size() - keys::id_bytes);
    if (reaches >= last) return true;
    run.set_first_page(page_at(reaches, 1));
  }
}

// A replica that lags has no fence yet, so it never confirms by mere ignorance.
status::Status answer(const context& at, const v1::FencePages& query, v1::QueryReply& reply) {
  if (const auto code = check(at, query); code != status::OK) return code;
  const auto is_named = naming_test(at, query.item());
  for (const auto& run : query.runs())
    reply.add_fenced(is_wholly_fenced(at, item_row(query.item()), run) && !is_named(run));
  return status::OK;
}

std::function<bool(const v1::PageRun&)> naming_test(const context& at, const v1::Item& item) {
  auto layouts = referenced(at, item);
  layouts.push_back(lent_pages(at, item));
  return [&at, item, layouts = std::move(layouts)](const v1::PageRun& run) {
    return std::ranges::any_of(
               layouts, [&](const v1::Layout& one) { return page_run::overlap(one, run); }) ||
           is_indexed(at, item, run) || in_garbage(at, item_row(item), run);
  };
}

bool is_garbage(const context& at, const v1::Item& item, const v1::PageRun& run) {
  return in_garbage(at, item_row(item), run);
}

void abandon(context& at, const v1::Item& item, const v1::PageRun& run) {
  forget_old_fences(at);
  fence(at, item_row(item), run);
  v1::Layout pages;
  auto& ids = *pages.add_runs() = run;
  ids.set_length(page_run::pages(run));
  ids.set_page_bytes(1);
  at.bury(item, pages);
}

v1::CommandReply apply(context& at, const v1::ForgetGarbage& command) {
  if (command.ticks_size() > static_cast<int>(items_max)) return reply(status::INVALID);
  for (const auto tick : command.ticks()) {
    const auto row = keys::number(tick);
    const auto garbage = at.get<v1::GarbageRecord>(table::garbage, row);
    if (!garbage) continue;
    const auto of_item = item_row(garbage->item());
    for (const auto& run : garbage->layout().runs())
      at.store.erase(table::garbage_items,
                     keys::pages(of_item, run.replica_set(), *page_run::last_page(run)));
    DUNLIN_REACHED("machine.garbage_forgotten");
    at.store.erase(table::garbage, row);
    at.next_tick();
  }
  return reply(status::OK, at.state.tick());
}

static bool is_kept_for_backup(const context& at, std::uint64_t buried_at) {
  return at.state.has_moment() && buried_at > at.state.moment().tick() &&
         !planted(bug::page_freed_under_backup);
}

/// A handover leaves garbage with both partitions. Only its owner knows what a rewind has revived.
static bool is_foreign(const context& at, const v1::GarbageRecord& row) {
  return has_rules_of_23(at.state) &&
         at.owns_place(row.item().bucket_id(), row.item().key()) == status::WRONG_PARTITION;
}

/// A row without anything to free is listed as an empty debt, which the collector only forgets.
static void omit_revived(const context& at, v1::GarbageRecord& row) {
  auto& runs = *row.mutable_layout()->mutable_runs();
  if (runs.empty() || classes::is_external(runs[0].replica_set())) return;
  const auto is_revived = [&](const v1::PageRun& run) {
    return !row.has_debt() && !planted<"revived_pages_freed">() &&
           !shared_pages(at, row.item(), run).runs().empty();
  };
  auto stand_in = runs[0];
  runs.erase(std::remove_if(runs.begin(), runs.end(), is_revived), runs.end());
  if (!runs.empty() && !is_foreign(at, row)) return;
  runs.Clear();
  (*runs.Add() = std::move(stand_in)).set_replica_set(classes::no_set);
  row.mutable_debt()->Clear();
}

status::Status answer(const context& at, const v1::ListGarbage& query, v1::QueryReply& reply) {
  const auto wanted = static_cast<int>(std::min(query.items_max(), items_max));
  std::size_t bytes = 0;
  if (wanted == 0 || query.after() == UINT64_MAX || at.state.has_clock_jump()) return status::OK;
  at.store.scan(table::garbage, keys::number(query.after() + 1),
                [&](std::string_view tick, std::string_view value) {
                  if (is_kept_for_backup(at, keys::read_number(tick))) return false;
                  auto row = context::parse<v1::GarbageRecord>(value);
                  row.set_since_ms(at.believed(row.since_ms()));
                  if (history_needs(at, row.since_ms())) return false;
                  if (at.state.ranges().part() != v1::RangeState::NONE && is_foreign(at, row))
                    return false;
                  bytes += value.size();
                  const int listed = reply.garbage_size();
                  reply.set_truncated(listed == wanted || (listed > 0 && bytes > reply_bytes_max));
                  if (reply.truncated()) return false;
                  *reply.add_garbage() = std::move(row);
                  return true;
                });
  for (auto& row : *reply.mutable_garbage())
    omit_revived(at, row);
  return status::OK;
}

}  // namespace dunlin::machine
