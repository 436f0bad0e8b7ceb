// Writes single objects of a backup anew, into a bucket that exists.
#include "apps/backup/file_buckets.hpp"
#include "apps/backup/restore_run.hpp"
#include "messages/account.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin::backup {

static v1::BucketRecord active_bucket(surroundings& in, const v1::SavedBucket& saved) {
  const auto& name = saved.record().name();
  const auto there = bucket_now(in, name);
  if (!there || there->state() != v1::BucketRecord::ACTIVE)
    throw std::runtime_error{"the cluster has no bucket " + name + ": create it first"};
  if (accounts::of(there->owner()) != accounts::of(saved.record().owner()))
    throw std::runtime_error{fmt::format(
        "the name {0} now belongs to another account: restore with --bucket {0} --as NAME", name)};
  if (files::is_file_bucket(*there) != files::is_file_bucket(saved.record()))
    throw std::runtime_error{fmt::format(
        "{0} holds {1} now, but did not in the backup: restore with --bucket {0} --as NAME, and "
        "copy from there",
        name, files::is_file_bucket(*there) ? "files" : "objects")};
  return *there;
}

static void write_anew(const reviver& by, v1::SavedVersion version, const std::string& key) {
  version.set_key(key);
  version.mutable_record()->clear_retention();
  version.mutable_record()->clear_legal_hold();
  version.mutable_record()->clear_acl();  // its grants may have been revoked since
  by.revive(std::move(version), true);
}

static std::optional<v1::SavedVersion> saved_object(const archive& from,
                                                    const v1::SavedBucket& bucket,
                                                    const std::string& key) {
  const auto named =
      std::ranges::lower_bound(bucket.rows(), key, {}, &v1::SavedBucket::Rows::last_key);
  if (named == bucket.rows().end()) return std::nullopt;
  const auto rows = from.rows(named->name());
  const auto newest = std::ranges::find(rows.versions(), key, &v1::SavedVersion::key);
  if (newest == rows.versions().end() || newest->record().delete_marker()) return std::nullopt;
  return *newest;
}

static void restore_anew(restore_run& run, const reviver& by, const object_wish& wish) {
  const auto& bucket = by.saved;
  run.report_losses(bucket, [&](const std::string& key) { return key.starts_with(wish.key); });
  if (auto* meter = run.in.meter())
    each_version(run.source.from, bucket, wish.key,
                 [&](const v1::SavedVersion& one, bool is_newest) {
                   if (is_newest && !one.record().delete_marker())
                     meter->expect(1, one.record().size());
                 });
  auto found = false;
  each_version(run.source.from, bucket, wish.key, [&](const v1::SavedVersion& one, bool is_newest) {
    if (!is_newest || one.record().delete_marker()) return;
    found = true;
    if (!run.is_readable(by, one)) return;
    run.workers.add([&run, by, one, key = wish.as + one.key().substr(wish.key.size())] {
      run.unless_damaged(
          [&] {
            write_anew(by, one, key);
            run.count(one);
          },
          fmt::format(": {:?} is left out", one.key()));
    });
  });
  run.workers.finish();
  if (!found && run.done.lost == 0)
    throw std::runtime_error{
        fmt::format("{} had no object below {:?} at that time: choose another backup with --at",
                    wish.bucket, wish.key)};
}

restored restore_object(surroundings& in, const restore_source& source, const object_wish& wish) {
  const auto& bucket = saved_bucket(source, wish.bucket);
  const auto into = active_bucket(in, bucket);
  if (files::is_file_bucket(into)) return restore_files(in, source, into, wish, false);
  restore_run run{in, source};
  run.report_losses(bucket, [&](const std::string& key) { return key == wish.key; });
  auto version = saved_object(source.from, bucket, wish.key);
  if (!version && run.done.lost > 0) return run.done;
  if (!version)
    throw std::runtime_error{
        fmt::format("{} had no object {:?} at that time: choose another backup with --at",
                    wish.bucket, wish.key)};
  if (!has_sealing_key(source, *version))
    throw std::runtime_error{fmt::format("{:?} cannot be restored: {}", wish.key, missing_key)};
  write_anew({in, source.from, bucket, into.id(), classes::policy_in(read_map(in), into)}, *version,
             wish.as);
  run.count(*version);
  return run.done;
}

restored restore_prefix(surroundings& in, const restore_source& source, const object_wish& wish) {
  const auto& bucket = saved_bucket(source, wish.bucket);
  const auto into = active_bucket(in, bucket);
  if (files::is_file_bucket(into)) return restore_files(in, source, into, wish, true);
  restore_run run{in, source};
  restore_anew(run, {in, source.from, bucket, into.id(), classes::policy_in(read_map(in), into)},
               wish);
  return run.done;
}

void each_version(const archive& from, const v1::SavedBucket& bucket, const std::string& prefix,
                  const std::function<void(const v1::SavedVersion&, bool is_newest)>& visit) {
  std::string last;
  for (const auto& named : bucket.rows()) {
    if (named.last_key() < prefix) continue;
    const auto rows = from.rows(named.name());
    for (const auto& one : rows.versions())
      if (one.key().starts_with(prefix)) visit(one, std::exchange(last, one.key()) != one.key());
    if (!named.last_key().starts_with(prefix)) return;
  }
}

}  // namespace dunlin::backup
