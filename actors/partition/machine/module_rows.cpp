#include "actors/partition/machine/module_rows.hpp"

#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/quotas.hpp"
#include "messages/module_call.hpp"

#include <algorithm>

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
  for (const auto& run : all.runs())
    if (!known.contains(run.SerializeAsString())) *rest.add_runs() = run;
  return rest;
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

void module_reader::scan(
    table where, std::string_view from,
    const std::function<bool(std::string_view, const v1::ModuleRecord&)>& visit) const {
  reading_.store.scan(
      where, prefix_ + std::string(from), [&](std::string_view row, std::string_view value) {
        return row.starts_with(prefix_) &&
               visit(row.substr(prefix_.size()), context::parse<v1::ModuleRecord>(value));
      });
}

status::Status module_writer::put(table where, std::string_view suffix,
                                  const v1::ModuleRecord& record) {
  const auto* spec = usable_table(at_, static_cast<std::uint32_t>(where));
  if (!spec || suffix.size() > key_bytes_max || !small_enough(record)) return status::INVALID;
  if (!record.pages().runs().empty() && !may_name_pages(*spec, suffix, record))
    return status::INVALID;
  const auto old = get(where, suffix);
  const auto before = old ? old->pages() : v1::Layout();
  const auto added = runs_not_in(record.pages(), before);
  const auto owner = owner_of_row(spec->number(), bucket_id_, key_, suffix);
  if (std::ranges::any_of(added.runs(),
                          [&](const auto& run) { return page_run::overlap(before, run); }))
    return status::INVALID;
  if (!added.runs().empty() && (fenced(at_, owner, added) || buried(at_, owner, added)))
    return status::FENCED;
  const auto was = usage_in(*spec, old), is = usage_in(*spec, record);
  if (spec->count && !part_fits(at_, bucket_id_, was, is)) return status::OVER_QUOTA;
  const auto row = prefix_ + std::string(suffix);
  at_.next_tick();
  at_.put(where, row, record);
  at_.bury(owner, runs_not_in(before, record.pages()));
  if (spec->count) recount(at_, bucket_id_, where, row, was, is);
  return status::OK;
}

void module_writer::erase(table where, std::string_view suffix) {
  const auto* spec = usable_table(at_, static_cast<std::uint32_t>(where));
  const auto old = spec ? get(where, suffix) : std::nullopt;
  if (!old) return;
  const auto row = prefix_ + std::string(suffix);
  at_.next_tick();
  at_.store.erase(where, row);
  at_.bury(owner_of_row(spec->number(), bucket_id_, key_, suffix), old->pages());
  if (spec->count) recount(at_, bucket_id_, where, row, usage_in(*spec, old), {});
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
  const auto record =
      module_reader(at, item.bucket_id(), item.key()).get(spec->id, owner.substr(1));
  return record ? record->pages() : v1::Layout();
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
