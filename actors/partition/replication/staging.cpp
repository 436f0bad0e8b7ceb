// The rows of a file bucket make sense only together, so a standby applies them cut by cut. A
// staged row holds an Entry, and the pages of a segment that the standby does not have yet.
#include "actors/partition/files/rows.hpp"
#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/replication/operations.hpp"

namespace dunlin::replication {
namespace {

using namespace machine;

/// The janitor returns the loan when this region serves the bucket again.
void note_debt(context& at, const v1::Item& item, std::uint64_t segment,
               const v1::ModuleRecord& erased) {
  // An earlier janitor expects one lender for each inode, so each debt gets a number of its own.
  const auto debt = files::rows::debt /
                    (files::first_number(files::shard_with_key(item.key())) | at.next_tick()) /
                    segment;
  v1::ModuleRecord record;
  record.set_payload(files::loan_of(erased.lender(), erased.pages(), segment).SerializeAsString());
  at.put(debt.where, module_prefix(item.bucket_id(), item.key()) + debt.suffix, record);
}

void apply_row(context& at, const v1::Item& item, const Entry& entry, const v1::Layout& pages) {
  const auto& spec = spec_of(static_cast<table>(entry.id()[0]));
  const auto suffix = entry.id().substr(1),
             row = module_prefix(item.bucket_id(), item.key()) + suffix;
  const auto former = at.store.get(spec.id, row);
  auto record = context::parse<v1::ModuleRecord>(former.value_or(""));
  if (!entry.has_row()) {
    if (record.has_lender()) note_debt(at, item, keys::read_number(suffix), record);
    return module_writer(at, item.bucket_id(), item.key()).erase(spec.id, suffix);
  }
  record.set_payload(entry.row().payload());
  if (!pages.runs().empty()) *record.mutable_pages() = pages;
  const auto value = record.SerializeAsString();
  at.store.put(spec.id, row, value);
  if (spec.count)
    recount(at, item.bucket_id(), spec.id, row, former ? spec.count(*former) : usage(),
            spec.count(value));
}

}  // namespace

bool has_pages_of_row(const context& at, const v1::Item& item) {
  return !pages_of_row(at, item).value_or(v1::Layout()).runs().empty();
}

Outcome stage_row(context& at, const v1::Item& item, const Entry& entry) {
  const auto row = module_prefix(item.bucket_id(), item.key()) + entry.id();
  auto staged = at.get<v1::ModuleRecord>(staged_table, row).value_or(v1::ModuleRecord());
  if (entry.length() == 0) {
    at.bury(item, staged.pages());
    staged.clear_pages();
  } else if (!has_pages_of_row(at, item)) {
    if (!has_usable_pages(at, item, entry)) return LACKING;
    *staged.mutable_pages() = entry.pages();
  }
  auto bare = entry;
  bare.clear_pages();
  staged.set_payload(bare.SerializeAsString());
  at.put(staged_table, row, staged);
  return LANDED;
}

bool unstage_rows(context& at, const std::string& bucket_id, bool applies) {
  const auto rows = next_rows(at, staged_table, bucket_id);
  for (const auto& [row, value] : rows) {
    const auto staged = context::parse<v1::ModuleRecord>(value);
    const auto entry = context::parse<Entry>(staged.payload());
    const auto item = owner_of(bucket_id, keys::read_tail(row).value().key, entry);
    at.store.erase(staged_table, row);
    if (applies)
      apply_row(at, item, entry, staged.pages());
    else
      at.bury(item, staged.pages());
  }
  return !rows.empty() && !next_rows(at, staged_table, bucket_id).empty();
}

}  // namespace dunlin::replication
