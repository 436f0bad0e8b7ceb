#include "actors/partition/machine/module_rows.hpp"

#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/pending_rows.hpp"
#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/machine/shares.hpp"
#include "messages/module_call.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <list>

namespace dunlin::machine {

namespace {

/// Returns null unless it is a module's table that this partition uses.
const table_spec* usable_table(const context& at, std::uint32_t number) {
  const auto* spec = find_table(number);
  const auto usable = spec && spec->of_module() && spec->is_used_at(at.state.release()) &&
                      (spec->place == placed::in_root) == at.root();
  return usable ? spec : nullptr;
}

v1::Layout runs_not_in(const v1::Layout& all, const v1::Layout& others) {
  std::set<std::string> known;
  for (const auto& run : others.runs())
    known.insert(run.SerializeAsString());
  v1::Layout rest;
  if (all.has_loan()) *rest.mutable_loan() = all.loan();
  for (const auto& run : all.runs())
    if (!known.contains(run.SerializeAsString())) *rest.add_runs() = run;
  return rest;
}

bool begins_loan(const v1::ModuleRecord& record) {
  return record.pages().has_loan() && record.pages().loan().number() == 0;
}

usage usage_in(const table_spec& spec, const std::optional<v1::ModuleRecord>& record) {
  return spec.count && record ? spec.count(record->SerializeAsString()) : usage{};
}

bool may_name_pages(const table_spec& spec, std::string_view suffix,
                    const v1::ModuleRecord& record) {
  return spec.pages == pages_of::row && suffix.size() == paged_suffix_bytes &&
         page_run::fits(record.pages(), pages_in_quota(record.SerializeAsString()).bytes);
}

}  // namespace

std::string module_prefix(std::string_view bucket_id, std::string_view key) {
  static const std::string no_bucket(keys::id_bytes, '\0');
  return keys::object_key(bucket_id.empty() ? std::string_view(no_bucket) : bucket_id, key);
}

module_reader::module_reader(const context& at, std::string bucket_id, std::string key)
    : reading_(at),
      bucket_id_(std::move(bucket_id)),
      key_(std::move(key)),
      prefix_(module_prefix(bucket_id_, key_)) {}

std::optional<v1::ModuleRecord> module_reader::get(table where, std::string_view suffix) const {
  return reading_.get<v1::ModuleRecord>(where, prefix_ + std::string(suffix));
}

void module_reader::scan_prefix(table where, std::string_view prefix, std::string_view from,
                                const visitor& visit) const {
  const auto first = prefix_ + std::string(from);
  reading_.store.scan_prefix(
      where, std::string_view(first).substr(0, prefix_.size() + prefix.size()), first,
      [&](std::string_view row, std::string_view value) {
        return visit(row.substr(prefix_.size()), context::parse<v1::ModuleRecord>(value));
      });
}

std::optional<std::string> module_reader::first_key(table where, std::string_view from) const {
  std::optional<std::string> found;
  reading_.store.scan(
      where, module_prefix(bucket_id_, from), [&](std::string_view row, std::string_view) {
        const auto tail =
            row.starts_with(keys::bucket(bucket_id_)) ? keys::read_tail(row) : std::nullopt;
        if (tail) found = tail->key;
        return false;
      });
  return found;
}

void module_writer::follow(std::uint64_t tick, std::int64_t time_ms) {
  // A clock that is further ahead is wrong, and must not infect this partition.
  constexpr std::int64_t ahead_ms_max = 300'000;
  at_.state.set_tick(std::max(at_.state.tick(), tick));
  if (time_ms > now_ms() && time_ms - now_ms() <= ahead_ms_max) at_.take_time(time_ms);
}

struct module_writer::checked_change {
  const table_spec& spec;
  const std::string& suffix;
  const std::optional<v1::ModuleRecord>& record;
  v1::Layout former_pages;
  usage was, is;
  module_writer* by = nullptr;
};

status::Status module_writer::check(const checked_change& change) const {
  const auto& record = change.record;
  if (!record) return status::OK;
  if (change.suffix.size() > key_bytes_max || !small_enough(*record)) return status::INVALID;
  if (record->pages().runs().empty()) return status::OK;
  if (record->pages().has_loan()) {
    const auto expected = begins_loan(*record) ? "" : record->pages().SerializeAsString();
    return change.former_pages.SerializeAsString() == expected ? status::OK : status::INVALID;
  }
  if (!may_name_pages(change.spec, change.suffix, *record)) return status::INVALID;
  const auto added = runs_not_in(record->pages(), change.former_pages);
  for (const auto& run : added.runs())
    if (page_run::overlap(change.former_pages, run)) return status::INVALID;
  const auto owner = owner_of_row(change.spec.number(), bucket_id_, key_, change.suffix);
  return fenced(at_, owner, added) || buried(at_, owner, added) ? status::FENCED : status::OK;
}

void module_writer::write(const checked_change& change) {
  const auto row = prefix_ + change.suffix;
  at_.next_tick();
  if (!change.record) {
    at_.store.erase(change.spec.id, row);
  } else if (begins_loan(*change.record)) {
    auto borrower = *change.record;
    borrow(at_, *borrower.mutable_pages());
    at_.put(change.spec.id, row, borrower);
  } else {
    at_.put(change.spec.id, row, *change.record);
  }
  if (!change.former_pages.runs().empty())
    at_.bury(
        owner_of_row(change.spec.number(), bucket_id_, key_, change.suffix),
        runs_not_in(change.former_pages, change.record ? change.record->pages() : v1::Layout()));
  if (change.was != change.is) recount(at_, bucket_id_, change.spec.id, row, change.was, change.is);
}

status::Status module_writer::commit(const row_changes& changes) {
  return commit({{key_, &changes}}, true);
}

status::Status module_writer::commit(const keyed_changes& changes, bool obeys_quota) {
  std::vector<checked_change> all;
  std::list<module_writer> others;
  usage was, is;
  for (const auto& [key, rows] : changes) {
    auto& by = key == key_ ? *this : others.emplace_back(beside(key));
    for (const auto& [row, record] : *rows) {
      const auto* spec = usable_table(at_, static_cast<std::uint32_t>(row.first));
      if (!spec) return status::INVALID;
      const auto needs_old = !record || spec->count || spec->pages == pages_of::row;
      const auto old = needs_old ? by.get(row.first, row.second) : std::nullopt;
      if (!record && !old) continue;
      all.push_back({*spec, row.second, record,
                     old && !old->has_lender() ? old->pages() : v1::Layout(), usage_in(*spec, old),
                     usage_in(*spec, record), &by});
      if (const auto code = by.check(all.back()); code != status::OK) return code;
      was += all.back().was;
      is += all.back().is;
    }
  }
  if (obeys_quota && was != is && !part_fits(at_, bucket_id_, was, is)) return status::OVER_QUOTA;
  for (const auto& change : all)
    change.by->write(change);
  return status::OK;
}

status::Status module_writer::put(table where, std::string_view suffix,
                                  const v1::ModuleRecord& record) {
  return commit({{{where, std::string(suffix)}, record}});
}

void module_writer::erase(table where, std::string_view suffix) {
  static_cast<void>(commit({{{where, std::string(suffix)}, std::nullopt}}));
}

void module_writer::discard(table where, std::string_view suffix, const v1::Layout& pages) {
  std::optional<v1::ModuleRecord> record(std::in_place);
  *record->mutable_pages() = pages;
  const auto& spec = spec_of(where);
  if (!get(where, suffix) && check({spec, std::string(suffix), record}) == status::OK)
    at_.bury(owner_of_row(spec.number(), bucket_id_, key_, suffix), pages);
}

status::Status may_serve(const context& at, std::string_view bucket_id, std::string_view key) {
  if (key.size() > key_bytes_max) return status::INVALID;
  if (bucket_id.empty()) return at.root() ? status::OK : status::WRONG_PARTITION;
  if (const auto code = at.owns(bucket_id, key); code != status::OK) return code;
  return at.sealed(bucket_id) ? status::SEALED : status::OK;
}

std::optional<v1::Layout> pages_of_row(const context& at, const v1::Item& item) {
  std::string_view owner = item.upload_id();
  if (owner.size() != keys::id_bytes || !owner.starts_with(row_owner_mark)) return {};
  owner.remove_prefix(row_owner_mark.size());
  const auto* spec = usable_table(at, static_cast<unsigned char>(owner.front()));
  if (!spec || spec->pages != pages_of::row) return {};
  const module_reader rows(at, item.bucket_id(), item.key());
  auto record = rows.get(spec->id, owner.substr(1));
  if (!record && at.state.replicates()) record = rows.get(staged_table, owner);
  return record && !planted(bug::file_pages_not_named) ? record->pages() : v1::Layout();
}

v1::CommandReply revive_row(context& at, const v1::ModuleRow& row) {
  if (const auto code = may_serve(at, row.bucket_id(), row.key()); code != status::OK)
    return reply(code);
  const auto* spec = usable_table(at, row.table());
  if (!spec) return reply(status::INVALID);
  module_writer rows(at, row.bucket_id(), row.key());
  if (rows.get(spec->id, row.suffix())) return reply(status::ALREADY_EXISTS);
  return reply(rows.put(spec->id, row.suffix(), row.record()));
}

}  // namespace dunlin::machine
