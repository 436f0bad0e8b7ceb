#include "tests/trials/state_checks.hpp"

#include "actors/partition/machine/change_notes.hpp"
#include "tests/trials/rows/examination.hpp"

namespace dunlin::testkit {

static const std::string state_key = "state";

partition_rows rows_of(kv_store& state) {
  partition_rows rows;
  for (int number = 0; number < tables_max; ++number)
    state.scan(static_cast<table>(number), "", [&](std::string_view key, std::string_view value) {
      rows.tables[static_cast<table>(number)].emplace(key, value);
      return true;
    });
  return rows;
}

partition_rows served_rows(kv_store& state) {
  auto rows = rows_of(state);
  const auto ranges = state_of(state).ranges();
  if (!ranges.has_own()) return rows;
  const auto keep_own = [&](table which) {
    std::erase_if(rows.tables[which],
                  [&](const auto& one) { return !machine::lies_in(ranges.own(), one.first); });
  };
  for (const auto which : machine::bucket_tables())
    keep_own(which);
  keep_own(table::bodies);
  keep_own(table::garbage_items);
  std::erase_if(rows.tables[table::garbage], [&](const auto& one) {
    return !machine::lies_in(ranges.own(), row_checks::parsed<v1::GarbageRecord>(one.second));
  });
  return rows;
}

std::vector<std::string> check_rows(const partition_rows& rows) {
  row_checks::examination exam{rows};
  const auto& meta = rows.of(table::meta);
  if (const auto found = meta.find(state_key); found != meta.end())
    exam.state.ParseFromString(found->second);
  row_checks::check_ticks(exam);
  row_checks::check_versions(exam);
  row_checks::check_outbox(exam);
  row_checks::check_ordinals(exam);
  row_checks::check_pages(exam);
  row_checks::check_bodies(exam);
  row_checks::check_garbage_items(exam);
  row_checks::check_parts(exam);
  row_checks::check_seals(exam);
  row_checks::check_clients(exam);
  row_checks::check_fence_times(exam);
  row_checks::check_keys(exam);
  row_checks::check_policies(exam);
  row_checks::check_counts(exam);
  return std::move(exam.wrong);
}

std::vector<std::string> check_buckets(const partition_rows& root, const partition_rows& other) {
  std::map<std::string, v1::BucketRecord> buckets;
  for (const auto& [name, value] : root.of(table::buckets)) {
    auto bucket = row_checks::parsed<v1::BucketRecord>(value);
    buckets.emplace(bucket.id(), std::move(bucket));
  }
  std::vector<std::string> wrong;
  for (const auto which : {table::objects, table::uploads})
    for (const auto& [row, value] : other.of(which))
      if (!buckets.contains(row.substr(8, keys::id_bytes)))
        wrong.push_back(which == table::objects ? "an object is in a bucket that is gone"
                                                : "an upload is in a bucket that is gone");
  for (const auto& [row, tick] : other.of(table::seals)) {
    const auto found = buckets.find(row.substr(8, keys::id_bytes));
    if (found != buckets.end() && found->second.state() == v1::BucketRecord::ACTIVE)
      wrong.push_back("bucket " + found->second.name() + " is sealed for ever");
  }
  return wrong;
}

v1::PartitionState state_of(kv_store& store) {
  v1::PartitionState state;
  if (const auto held = store.get(table::meta, state_key)) state.ParseFromString(*held);
  return state;
}

std::vector<std::string> tick_watch::observe(partition_id partition,
                                             const v1::PartitionState& state) {
  std::vector<std::string> wrong;
  auto& known = ticks_[partition];
  const auto [at, fresh] = known.emplace(state.applied_index(), state.tick());
  const auto fail = [&](std::uint64_t index, std::uint64_t tick) {
    wrong.push_back(fmt::format("partition {} has tick {} at {}, and {} at {}", partition,
                                state.tick(), state.applied_index(), tick, index));
  };
  if (!fresh && at->second != state.tick()) fail(at->first, at->second);
  if (at != known.begin() && std::prev(at)->second > state.tick())
    fail(std::prev(at)->first, std::prev(at)->second);
  if (const auto next = std::next(at); next != known.end() && next->second < state.tick())
    fail(next->first, next->second);
  return wrong;
}

}  // namespace dunlin::testkit
