// Each change is announced, and the ordinals have no gaps.
#include "messages/cache_types.hpp"
#include "tests/trials/rows/examination.hpp"

#include <algorithm>

namespace dunlin::testkit::row_checks {

static constexpr std::uint64_t outbox_rows_max = 4096;  // decision 13

/// Its rules go with its seal.
static bool may_have_had_versions(examination& exam, const std::string& bucket_id) {
  const auto row = keys::bucket(bucket_id);
  return exam.has_versions(row) ||
         (exam.state.release() >= 2 && exam.rows.of(table::seals).contains(row));
}

static void expect_announced(examination& exam, std::uint64_t trimmed, std::uint64_t tick,
                             std::string_view type, const std::string& key) {
  if (tick <= trimmed || exam.has_handed_over()) return;
  const auto found = exam.rows.of(table::outbox).find(keys::number(tick));
  if (found == exam.rows.of(table::outbox).end())
    return exam.fail("the change of a {} at tick {} is not announced", type, tick);
  const auto row = parsed<v1::OutboxRecord>(found->second);
  if (row.type() != type || row.key() != key)
    exam.fail("tick {} changed a {}, announced is a {}", tick, type, row.type());
}

void check_outbox(examination& exam) {
  const auto& outbox = exam.rows.of(table::outbox);
  if (outbox.size() != exam.state.outbox_rows() || outbox.size() > outbox_rows_max)
    exam.fail("the outbox has {} rows, counted are {}", outbox.size(), exam.state.outbox_rows());
  auto trimmed = exam.state.announced_through();  // rows up to it may be gone
  exam.each<v1::OutboxRecord>(table::outbox, [&](const std::string& row, const auto& one) {
    if (keys::read_number(row) != one.tick() || one.tick() > exam.state.tick())
      exam.fail("the outbox has a row of tick {} that says {}", keys::read_number(row), one.tick());
    if (one.type() == cached::dropped_rows) trimmed = std::max(trimmed, one.tick());
  });
  exam.each_version([&](const std::string& row, const v1::ObjectRecord& object, bool newest) {
    if (const auto tail = keys::read_tail(row); tail && newest)
      expect_announced(exam, trimmed, object.tick(), "object",
                       row.substr(8, keys::id_bytes) + tail->key);
  });
  // An object's pages become garbage one tick before the change that took the object away.
  // Of noncurrent versions caches hear nothing.
  exam.each<v1::GarbageRecord>(table::garbage, [&](const auto&, const v1::GarbageRecord& one) {
    if (one.item().upload_id().empty() && !is_abandoned(one) &&
        !may_have_had_versions(exam, one.item().bucket_id()))
      expect_announced(exam, trimmed, one.tick() + 1, "object",
                       one.item().bucket_id() + one.item().key());
  });
  exam.each<v1::BucketRecord>(table::buckets, [&](const auto&, const v1::BucketRecord& bucket) {
    expect_announced(exam, trimmed, bucket.tick(), "bucket", bucket.name());
  });
  exam.each<v1::AccessKeyRecord>(
      table::access_keys, [&](const auto&, const v1::AccessKeyRecord& key) {
        expect_announced(exam, trimmed, key.tick(), "user", key.access_key());
      });
  exam.each<v1::PolicyRecord>(table::policies, [&](const std::string& row, const auto& policy) {
    expect_announced(exam, trimmed, policy.tick(), "policy", row);
  });
  if (exam.state.partition() != 0) return;
  exam.each<v1::ClusterMap>(table::settings, [&](const auto&, const v1::ClusterMap& map) {
    expect_announced(exam, trimmed, map.tick(), "cluster_map", "cluster_map");
  });
}

/// A row of the outbox, in the order of ticks: of its type no ordinal is left out or comes twice.
static void take_ordinal(examination& exam, const v1::OutboxRecord& row,
                         std::map<std::string, std::uint64_t>& last) {
  if (row.type() == cached::dropped_rows) {
    for (const auto& one : row.dropped_through())
      last[one.type()] = one.ordinal();
    return;
  }
  const auto [before, first] = last.try_emplace(row.type(), 0);
  const auto trimmed = first && exam.state.announced_through() > 0;
  if (trimmed ? row.ordinal() == 0 : row.ordinal() != before->second + 1)
    exam.fail("the change of a {} at tick {} has ordinal {} after {}", row.type(), row.tick(),
              row.ordinal(), before->second);
  before->second = row.ordinal();
}

void check_ordinals(examination& exam) {
  std::map<std::string, std::uint64_t> last;
  exam.each<v1::OutboxRecord>(table::outbox,
                              [&](const auto&, const auto& row) { take_ordinal(exam, row, last); });
  std::string before;
  for (const auto& one : exam.state.announced()) {
    if (one.type() <= before) exam.fail("the announced types are not in order: {}", one.type());
    before = one.type();
    const auto found = last.find(one.type());
    const auto seen = found == last.end() ? 0 : found->second;
    if (found != last.end()) last.erase(found);
    // All rows of a type may be gone, once a queue has them.
    if (seen != one.ordinal() && (seen > 0 || exam.state.announced_through() == 0))
      exam.fail("{} changes of a {} are counted, the outbox ends with {}", one.ordinal(),
                one.type(), seen);
  }
  for (const auto& [type, ordinal] : last)
    exam.fail("the outbox has {} changes of a {}, counted is none", ordinal, type);
}

}  // namespace dunlin::testkit::row_checks
