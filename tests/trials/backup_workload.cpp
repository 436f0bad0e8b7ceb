#include "tests/trials/backup_workload.hpp"

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/module_rows.hpp"
#include "apps/backup/calls.hpp"
#include "apps/backup/moment.hpp"
#include "apps/backup/restoring.hpp"
#include "messages/clock_jump.hpp"
#include "messages/cluster_map.hpp"
#include "messages/files/protocol.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/kms/sealing.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/simulation/sim_disk.hpp"
#include "tests/trials/files/file_checks.hpp"

#include <caf/event_based_actor.hpp>

#include <fmt/format.h>

#include <utility>

namespace dunlin::testkit {

using namespace std::chrono_literals;

namespace {

constexpr auto doomed_path = "/doomed/object";
constexpr std::size_t doomed_bytes = 140'000;  // too many for a row

/// All that clients can see of it.
std::string as_seen(const std::string& key, v1::ObjectRecord record) {
  record.set_place(record.place() != 0 ? record.place() : record.tick());
  record.clear_tick();
  record.clear_null_place();
  record.clear_layout();
  record.clear_upload_id();
  if (record.has_body()) record.mutable_body()->clear_bytes();
  return key + " " + record.ShortDebugString();
}

std::vector<std::string> as_seen(const std::vector<v1::SavedVersion>& versions) {
  std::vector<std::string> all;
  all.reserve(versions.size());
  for (const auto& one : versions)
    all.push_back(one.has_row() ? one.row().suffix() + one.row().record().payload()
                                : as_seen(one.key(), one.record()));
  return all;
}

std::vector<std::string> as_seen(const partition_rows& rows, const std::string& bucket_id) {
  std::vector<std::string> all;
  for (const auto& [row, value] : rows.of(table::objects)) {
    v1::ObjectRecord record;
    if (row.starts_with(keys::bucket(bucket_id)) && record.ParseFromString(value))
      all.push_back(as_seen(keys::read_tail(row)->key, record));
  }
  for (const auto& spec : machine::catalog())
    for (const auto& [row, value] : rows.of(spec.id))
      if (v1::ModuleRecord record; spec.of_module() && machine::is_saved(spec.id, false) &&
                                   row.starts_with(keys::bucket(bucket_id)) &&
                                   record.ParseFromString(value))
        all.push_back(std::string(keys::read_tail(row)->rest) + record.payload());
  return all;
}

std::vector<v1::SavedVersion> versions_of(const backup::archive& in,
                                          const v1::SavedBucket& bucket) {
  std::vector<v1::SavedVersion> all;
  for (const auto& named : bucket.rows()) {
    const auto rows = in.rows(named.name());
    all.insert(all.end(), rows.versions().begin(), rows.versions().end());
  }
  for (const auto& named : bucket.uploads())
    std::ranges::copy_if(in.rows(named.name()).versions(), std::back_inserter(all),
                         &v1::SavedVersion::has_row);
  return all;
}

/// Replaces each wrapped key by the data key itself, which rewrapping must not change.
void unseal_keys(const std::vector<std::string>& sealing_keys, std::vector<v1::SavedVersion>& all) {
  for (auto& one : all)
    if (const auto data_key = kms::unseal(sealing_keys, one.record().encryption())) {
      one.mutable_record()->mutable_encryption()->set_wrapped_key(*data_key);
      one.mutable_record()->mutable_encryption()->set_sealed_by("unsealed");
    }
}

partition_rows module_rows_of(const std::vector<v1::SavedVersion>& versions,
                              const std::string& bucket_id) {
  partition_rows all;
  for (const auto& one : versions)
    if (one.has_row())
      all.tables[static_cast<table>(one.row().table())]
                [machine::module_prefix(bucket_id, one.key()) + one.row().suffix()] =
          one.row().record().SerializeAsString();
  return all;
}

/// The janitor goes on in a restored tree. This keeps the segments that both still have, without
/// their counts of slices, since a snapshot may keep a segment that the janitor has released.
void keep_common_segments(std::vector<v1::SavedVersion>& these,
                          const std::vector<v1::SavedVersion>& others) {
  const auto name_of = [](const v1::SavedVersion& one) {
    return std::tuple(one.row().table(), one.key(), one.row().suffix());
  };
  std::erase_if(these, [&](const v1::SavedVersion& one) {
    return one.row().table() != files::segment_table ||
           std::ranges::count(others, name_of(one), name_of) == 0;
  });
  for (auto& one : these) {
    auto& payload = *one.mutable_row()->mutable_record()->mutable_payload();
    auto segment = machine::context::parse<files::Segment>(payload);
    segment.clear_slices();
    payload = segment.SerializeAsString();
  }
}

v1::PartitionState state_in(const partition_rows& rows) {
  v1::PartitionState state;
  state.ParseFromString(rows.of(table::meta).at("state"));
  return state;
}

std::string first_difference(const std::vector<std::string>& is,
                             const std::vector<std::string>& was) {
  const auto [one, other] = std::ranges::mismatch(is, was);
  if (one == is.end() && other == was.end()) return {};
  return fmt::format("{:?} instead of {:?}", one == is.end() ? "nothing" : *one,
                     other == was.end() ? "nothing" : *other);
}

}  // namespace

virtual_surroundings::virtual_surroundings(virtual_cluster& cluster)
    : cluster_{cluster}, random_{cluster.seed() * 48271 + 7} {}

result<v1::PorterAnswer> virtual_surroundings::call(const v1::PorterCall& what) {
  const auto through = any_node();
  const auto porter = cluster_.runs(through) ? cluster_.porter(through) : porter_actor{};
  if (!porter) return ec::unavailable;
  const auto heard = std::make_shared<std::optional<result<v1::PorterAnswer>>>();
  cluster_.time().system().spawn([=](caf::event_based_actor* self) {
    self->request(porter, 12s, what)
        .then([heard](const v1::PorterAnswer& answer) { *heard = answer; },
              [heard](const caf::error&) { *heard = ec::unavailable; });
  });
  cluster_.time().run_until([&] { return heard->has_value(); }, 13s);
  return heard->value_or(ec::unavailable);
}

std::string virtual_surroundings::random_bytes(std::size_t size) {
  return crypto::seeded_random{random_()}.bytes(size);
}

void virtual_surroundings::heed() {
  if (cluster_.time().now() > end_) throw std::runtime_error{"broken off"};
}

/// The restore of a pinned bucket begins two, and each may copy one row at a time.
constexpr auto time_for_splits = 2400s;

backup_workload::backup_workload(virtual_cluster& cluster, std::vector<std::string> restored)
    : virtual_surroundings{cluster},
      to_restore_{std::move(restored)},
      shelf_{backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive")},
      archive_{backup::archive::open_or_make(*shelf_, {}, *this)} {}

// A backup of much data reads pages long after their rows, and rows long after its moment.
result<v1::PorterAnswer> backup_workload::call(const v1::PorterCall& what) {
  if (what.query().query().has_read_moment() && std::exchange(dawdles_, false)) dawdle();
  auto answer = virtual_surroundings::call(what);
  if (what.commands().empty() || !answer) return answer;
  const auto& moment = what.commands(0).command().moment();
  if (moment.step() == v1::MomentCommand::GO_ON && !saved_ && !answer->has_failure())
    note_past(what, *answer);
  if (moment.step() != v1::MomentCommand::BEGIN || saved_) return answer;
  peeked_.clear();
  dawdles_ = true;
  for (const auto& one : what.commands())
    peek(one.route().partition(), moment.id());
  return answer;
}

// Where that does not take too long, until a collector has come by the pages of a deleted object.
void backup_workload::dawdle() {
  cluster().call(any_node(), "DELETE", doomed_path);
  const auto& tuning = cluster().shape().tuning;
  const auto collected = tuning.garbage_grace + 4 * tuning.collect_interval + 2s;
  const auto span = std::chrono::ceil<std::chrono::seconds>(collected <= 25s ? collected : 4s);
  pause(span);
  allow_more(span);
}

void backup_workload::peek(partition_id id, std::uint64_t moment) {
  for (const auto& name : cluster().partition_nodes(id))
    try {
      const auto state = cluster().disk_may_fail(name) ? nullptr : cluster().state(name, id);
      const auto held = state ? state_of(*state).moment() : v1::Moment{};
      if (held.id() == moment && held.holds_writes() && cluster().leads(name, id))
        peeked_[id] = rows_of(*state);
    } catch (const store_error&) {  // a fault of its disk has met the look
      continue;
    }
}

void backup_workload::work(std::chrono::seconds span, bool damaged) try {
  damaged_ = damaged;
  allow(span);
  if (!saved_) return take();
  // The later, the more has changed and moved.
  if (restored_.size() == to_restore_.size()) return take_past();
  restore();
} catch (const std::runtime_error& problem) {
  broken_off_ = problem.what();
}

// A backup that is excused is taken again, at the latest when all nodes are back.
void backup_workload::expect_readable(const v1::SavedCluster& saved) {
  if (std::ranges::all_of(saved.buckets(), [](auto& one) { return one.unreadable() == 0; })) return;
  if (damaged_) throw std::runtime_error{told().back()};
  mistakes_.push_back(told().back());
}

void backup_workload::take() {
  cluster().call(any_node(), "PUT", "/doomed");
  cluster().call(any_node(), "PUT", doomed_path, {}, std::string(doomed_bytes, 'd'));
  auto taken = backup::take_backup(*this, archive_, {});
  DUNLIN_REACHED("trial.backup_taken");
  expect_readable(taken.saved);
  for (auto& bucket : *taken.saved.mutable_buckets()) {
    if (bucket.unreadable() == 0) compare_with_moment(archive_, bucket, peeked_);
    // What expires could not be compared.
    auto& settings = *bucket.mutable_record()->mutable_settings();
    settings.erase(std::remove_if(settings.begin(), settings.end(),
                                  [](auto& one) { return one.kind() == one.LIFECYCLE; }),
                   settings.end());
  }
  saved_ = std::move(taken.saved);
}

void backup_workload::keep_history() {
  // Partitions agree to their release soon after they are founded.
  allow(60s);
  backup::moment{*this}.keep_history(1h);
  keeps_history_ = true;
}

// Each partition goes by its own clock: nothing changed there from the peek until it went on.
void backup_workload::note_past(const v1::PorterCall& what, const v1::PorterAnswer& answer) {
  std::map<partition_id, std::pair<std::int64_t, std::int64_t>> still;
  for (int i = 0; i < what.commands_size(); ++i) {
    const auto id = what.commands(i).route().partition();
    const auto& reply = answer.commands(i);
    if (id == 0 || !peeked_.contains(id) || reply.status() != v1::CommandReply::OK) continue;
    const auto state = state_in(peeked_.at(id));
    const auto held_ms = reply.moment().renewed_ms() - state.elapsed_ms();
    if (held_ms > 0) still[id] = {state.leader_time_ms(), state.leader_time_ms() + held_ms};
  }
  past_.clear();
  past_ms_ = 0;
  times_set_ = times_set();
  for (const auto& [id, span] : still)
    past_ms_ = std::max(past_ms_, span.first);
  for (const auto& [id, span] : still)
    if (past_ms_ < span.second) past_[id] = peeked_.at(id);
}

/// When the partitions' times were last set back.
std::set<std::int64_t> backup_workload::times_set() {
  std::set<std::int64_t> times;
  for (const auto id : cluster().bucket_partitions())
    for (const auto& name : cluster().partition_nodes(id))
      try {
        if (const auto state = cluster().disk_may_fail(name) ? nullptr : cluster().state(name, id))
          times.insert(state_of(*state).time_set_ms());
      } catch (const store_error&) {  // as in peek()
        continue;
      }
  times.erase(0);
  return times;
}

void backup_workload::take_past() try {
  if (!keeps_history_ || past_.empty() || past_taken_) return;
  if (past_ms_ > now_ms()) return;  // a clock was ahead, and nobody may name a time to come
  // The first archive has the pages already, and would not ask whether the cluster has.
  const auto shelf = backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(2), "past");
  const auto archive = backup::archive::open_or_make(*shelf, {}, *this);
  const auto taken = backup::take_backup(*this, archive, {}, past_ms_);
  expect_readable(taken.saved);
  past_taken_ = true;
  // A history that has begun anew by a clock that lags goes through the same times again.
  const auto comparable = std::ranges::includes(times_set_, times_set());
  if (comparable) DUNLIN_REACHED("trial.backup_of_the_past");
  for (const auto& bucket : taken.saved.buckets())
    if (bucket.unreadable() == 0 && comparable) compare_with_moment(archive, bucket, past_);
} catch (const backup::out_of_reach&) {  // a clock has been wrong by more than the history lasts
  DUNLIN_REACHED("trial.past_out_of_reach");
  past_taken_ = true;
}

// Or no garbage would go.
void backup_workload::end_history() {
  allow(400s + time_for_splits);
  take_past();
  backup::moment{*this}.keep_history(0s);
}

void backup_workload::restore() {
  std::set<std::string> sealing_keys;
  for (const auto& bucket : saved_->buckets())
    sealing_keys.insert(bucket.sealed_by().begin(), bucket.sealed_by().end());
  for (const auto& name : to_restore_) {
    if (restored_.contains(name)) continue;
    const auto is_repeated = !begun_.insert(name).second;
    try {
      const auto done =
          backup::restore_bucket(*this, {archive_, *saved_, sealing_keys}, name, name + "-again");
      if (done.damaged > 0) mistakes_.push_back(told().back());
    } catch (const backup::restored_before&) {
      // The last attempt was broken off after its final command. finish() compares the copy.
      if (!is_repeated) throw;
    }
    restored_.insert(name);
  }
}

// After a clock has gone back, a partition's time stands still until the clocks reach it again. So
// does the lease of a backup that was broken off.
static std::chrono::milliseconds standstill_of_leases(virtual_cluster& cluster,
                                                      std::int64_t now_ms) {
  std::int64_t ahead_ms = 0;
  for (const auto id : cluster.partitions())
    for (const auto& name : cluster.partition_nodes(id))
      try {
        const auto store = cluster.disk_may_fail(name) ? nullptr : cluster.state(name, id);
        const auto state = store ? state_of(*store) : v1::PartitionState{};
        if (state.has_moment()) ahead_ms = std::max(ahead_ms, state.leader_time_ms() - now_ms);
      } catch (const store_error&) {  // the replica is damaged
        continue;
      }
  return std::chrono::milliseconds(std::min(ahead_ms, clock_step_max_ms));
}

void backup_workload::finish() {
  damaged_ = false;
  if (const auto wait = standstill_of_leases(cluster(), now_ms()); wait > 0ms)
    cluster().time().run_for(wait);
  // A restore that is broken off sends all rows again, so a large bucket needs a longer turn.
  for (auto span = 200s; span <= 1600s && restored_.size() < to_restore_.size(); span *= 2)
    work(span);
  if (restored_.size() < to_restore_.size())
    return mistakes_.push_back("it does not end after the faults: " + broken_off_);
  if (keeps_history_) end_history();
  cluster().time().run_for(2s);
  for (const auto& name : to_restore_)
    compare_with_copy(*backup::find_bucket(*saved_, name));
}

void backup_workload::compare_with_moment(const backup::archive& in, const v1::SavedBucket& bucket,
                                          const std::map<partition_id, partition_rows>& peeked) {
  const auto& id = bucket.record().id();
  if (bucket.record().name() == "files")
    for (const auto& wrong : check_files(module_rows_of(versions_of(in, bucket), id)))
      mistakes_.push_back("in the backup of files, " + wrong);
  for (const auto& [partition, rows] : peeked) {
    const auto state = state_in(rows);
    if (partition == 0 || !maps::touches(state.moment().range(), id)) continue;
    auto saved = versions_of(in, bucket);
    std::erase_if(saved, [&](const v1::SavedVersion& one) {
      return !maps::contains(state.moment().range(), spot::of(id, one.key()));
    });
    // A backup lists the tables for each partition, and this range may have split since that time.
    std::ranges::stable_sort(saved, {}, [](const auto& one) { return one.row().table(); });
    if (auto wrong = first_difference(as_seen(saved), as_seen(rows, id)); !wrong.empty())
      mistakes_.push_back(fmt::format("the backup of {} has {}", bucket.record().name(), wrong));
  }
}

void backup_workload::compare_with_copy(const v1::SavedBucket& bucket) {
  const auto name = bucket.record().name() + "-again";
  allow(600s + time_for_splits);
  const auto copy = backup::take_backup(*this, archive_, {name});
  auto was = versions_of(archive_, bucket), is = versions_of(archive_, copy.saved.buckets(0));
  unseal_keys(cluster().sealing_keys(), was);
  unseal_keys(cluster().sealing_keys(), is);
  if (const auto& id = bucket.record().id(); files::is_file_bucket(bucket.record())) {
    const auto wrong = first_difference(describe_files(module_rows_of(is, id), id),
                                        describe_files(module_rows_of(was, id), id));
    if (!wrong.empty()) mistakes_.push_back(fmt::format("{} has {}", name, wrong));
    for (const auto& one : check_files(module_rows_of(is, id)))
      mistakes_.push_back(fmt::format("in {}, {}", name, one));
    keep_common_segments(was, is);
    keep_common_segments(is, was);
  }
  if (auto wrong = first_difference(as_seen(is), as_seen(was)); !wrong.empty())
    return mistakes_.push_back(fmt::format("{} has {}", name, wrong));
  const auto bytes_of = [&](const v1::SavedVersion& version) {
    auto bytes = version.record().body().bytes();
    for (const auto& one : backup::pieces_of(version))
      bytes += archive_.get(archive_.name_of(one));
    return bytes;
  };
  for (std::size_t i = 0; i < is.size(); ++i) {
    const auto& record = is[i].record();
    const auto bytes = bytes_of(is[i]);
    const auto has_md5 = is[i].has_record() && record.parts().empty() && !record.has_encryption() &&
                         !record.delete_marker() && !record.etag().contains('-');
    if (bytes != bytes_of(was[i]) ||
        (has_md5 && crypto::hex(crypto::md5::of(bytes)) != record.etag()))
      mistakes_.push_back(fmt::format("{}/{} has other bytes", name, is[i].key()));
  }
}

}  // namespace dunlin::testkit
