#include "apps/backup/restoring.hpp"

#include "apps/backup/crew.hpp"
#include "apps/backup/file_buckets.hpp"
#include "apps/backup/reviver.hpp"
#include "apps/backup/shared_directory.hpp"
#include "messages/account.hpp"
#include "messages/bucket_settings.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin::backup {

namespace {

constexpr std::size_t bucket_id_bytes = 16;
constexpr int restorings_max = 1000;  // of one bucket out of one backup
constexpr std::uint32_t listed_at_once = 1000;

std::optional<v1::BucketRecord> bucket_now(surroundings& in, const std::string& name) {
  v1::PartitionQuery question;
  question.mutable_get_bucket()->set_name(name);
  const auto reply = ask(in, to_partition(0), question);
  if (reply.buckets().empty()) return std::nullopt;
  return reply.buckets(0);
}

const v1::SavedBucket& saved_bucket(const restore_source& source, const std::string& name) {
  const auto* found = find_bucket(source.saved, name);
  if (found == nullptr) throw std::runtime_error{"the backup has no bucket " + name};
  return *found;
}

constexpr auto missing_key =
    "its sealing key is not on every access node; add the former cluster's lines to the file "
    "sealing-keys, and run dunlin restart";

bool has_sealing_key(const restore_source& source, const v1::SavedVersion& version) {
  const auto name =
      version.record().encryption().sealed_by() + version.upload().encryption().sealed_by();
  return name.empty() || source.sealing_keys.contains(name);
}

/// `taken_ms` 0: it is finished.
void note_restore(surroundings& in, const std::string& bucket, std::int64_t taken_ms) {
  v1::NoteFacts facts;
  facts.mutable_restore()->set_bucket(bucket);
  facts.mutable_restore()->set_taken_ms(taken_ms);
  note_facts(in, facts);
}

std::string id_of_active_bucket(surroundings& in, const v1::SavedBucket& saved) {
  const auto& name = saved.record().name();
  const auto there = bucket_now(in, name);
  if (!there || there->state() != v1::BucketRecord::ACTIVE)
    throw std::runtime_error{"the cluster has no bucket " + name + ": create it first"};
  if (accounts::of(there->owner()) != accounts::of(saved.record().owner()))
    throw std::runtime_error{fmt::format(
        "the name {0} now belongs to another account: restore with --bucket {0} --as NAME", name)};
  expect_objects(*there);
  return there->id();
}

void write_anew(const reviver& by, v1::SavedVersion version, const std::string& key) {
  version.set_key(key);
  version.mutable_record()->clear_retention();
  version.mutable_record()->clear_legal_hold();
  version.mutable_record()->clear_acl();  // its grants may have been revoked since
  by.revive(std::move(version), true);
}

/// Returns whether the bucket had the setting.
bool drop_setting(v1::BucketRecord& bucket, v1::BucketSetting::Kind kind) {
  const auto found = std::ranges::find(bucket.settings(), kind, &v1::BucketSetting::kind);
  if (found == bucket.settings().end()) return false;
  bucket.mutable_settings()->erase(found);
  return true;
}

class restorer {
public:
  restorer(surroundings& in, const restore_source& source,
           std::optional<shared_directory> shared = {})
      : in_{in}, source_{source}, shared_{std::move(shared)}, crew_{in.jobs(), [&in] {
                                                                      in.heed();
                                                                    }} {}

  const restored& done() const { return done_; }

  /// Throws before anything is written.
  void expect_room(const v1::SavedBucket& bucket, const std::string& as) {
    if (auto* meter = in_.meter()) meter->expect(bucket.versions(), bucket.bytes());
    const auto there = bucket_now(in_, as);
    if (there && there->state() == v1::BucketRecord::ELSEWHERE)
      throw std::runtime_error{fmt::format(
          "the name {0} belongs to region {1}: restore there, or here with --bucket {2} --as NAME",
          as, there->region(), bucket.record().name())};
    for (auto turn = 0; turn < restorings_max; ++turn)
      if (!there || there->id() == id_for(bucket, as, turn)) return;
    throw std::runtime_error{fmt::format(
        "the cluster has a bucket {0}: restore beside it with --bucket {1} --as NAME, or delete it",
        as, bucket.record().name())};
  }

  void restore_identities() {
    std::vector<v1::SavedVersion> module_rows;
    std::vector<v1::DirectoryItem> all;
    for (const auto& name : source_.saved.identities()) {
      const auto rows = source_.from.rows(name);
      all.insert(all.end(), rows.identities().begin(), rows.identities().end());
      module_rows.insert(module_rows.end(), rows.versions().begin(), rows.versions().end());
    }
    if (shared_) {
      in_.tell(
          "the regions' current users and policies stay; those of the backup are not restored");
      all.clear();
    } else {
      expect_no_strangers(all);
    }
    note_restore(in_, "", source_.saved.taken_ms());
    for (auto& item : all) {
      if (item.user().has_home_born()) {  // its trust counted the ticks of another region
        item.mutable_user()->clear_home_born();
        item.mutable_user()->set_trust_tick(source_.saved.root_tick());
      }
      v1::Command command;
      *command.mutable_revival()->mutable_identity() = item;
      if (revive_at_root(command, "restoring " + item.user().name() + item.policy().name()))
        ++done_.identities;
    }
    v1::SavedBucket root;
    root.set_tick(source_.saved.root_tick());
    for (const auto& one : module_rows)
      restore_row({in_, source_.from, root, ""}, one);
  }

  void await_names() const {
    if (shared_) shared_->await_names(names_);
  }

  void restore(const v1::SavedBucket& bucket, const std::string& as) {
    names_.insert(as);
    const auto there = bucket_now(in_, as);
    if (is_open_tree(there)) return in_.tell(as + " was restored before, and stays as it is");
    const auto damaged_before = done_.damaged;
    const reviver by{in_, source_.from, bucket, there ? there->id() : make_bucket(bucket, as)};
    std::vector<v1::SavedVersion> of_key;
    const auto hand_out = [&] {
      crew_.add([this, by, goes_on = there.has_value(), all = std::exchange(of_key, {})] {
        restore_key(by, all, goes_on);
      });
    };
    for (const auto& named : bucket.rows()) {
      v1::SavedRows rows;
      unless_damaged([&] { rows = source_.from.rows(named.name()); });
      for (auto& version : *rows.mutable_versions()) {
        if (!of_key.empty() && of_key.back().key() != version.key()) hand_out();
        of_key.push_back(std::move(version));
      }
    }
    if (!of_key.empty()) hand_out();
    for (const auto& named : bucket.uploads())
      unless_damaged([&] {
        const auto rows = source_.from.rows(named.name());
        for (const auto& one : rows.versions())
          if (is_readable(by, one))
            crew_.add([this, by, one] {
              unless_damaged([&] { one.has_row() ? restore_row(by, one) : by.reopen(one); });
            });
      });
    crew_.finish();
    set_limits(bucket, as, by.bucket_id);
    if (bucket.had_standby())
      in_.tell(as + " is restored without its standby: add one with dunlin standby add");
    if (files::is_file_bucket(bucket.record())) open_files(as, done_.damaged > damaged_before);
    ++done_.buckets;
  }

  void restore_anew(const v1::SavedBucket& bucket, const object_wish& wish) {
    expect_objects(bucket.record());
    const reviver by{in_, source_.from, bucket, id_of_active_bucket(in_, bucket)};
    if (auto* meter = in_.meter())
      each_version(source_.from, bucket, wish.key,
                   [&](const v1::SavedVersion& one, bool is_newest) {
                     if (is_newest && !one.record().delete_marker())
                       meter->expect(1, one.record().size());
                   });
    auto found = false;
    each_version(source_.from, bucket, wish.key, [&](const v1::SavedVersion& one, bool is_newest) {
      if (!is_newest || one.record().delete_marker()) return;
      found = true;
      if (!is_readable(by, one)) return;
      crew_.add([this, by, one, key = wish.as + one.key().substr(wish.key.size())] {
        unless_damaged(
            [&] {
              write_anew(by, one, key);
              count(one);
            },
            fmt::format(": {:?} is left out", one.key()));
      });
    });
    crew_.finish();
    if (!found)
      throw std::runtime_error{
          fmt::format("{} had no object below {:?} at that time: choose another backup with --at",
                      wish.bucket, wish.key)};
  }

private:
  /// By it a bucket is known as the one that this backup is being restored into.
  std::string id_for(const v1::SavedBucket& bucket, const std::string& as, int turn) const {
    return crypto::sha256::of(fmt::format("{} {} {} {}", crypto::hex(bucket.record().id()),
                                          source_.saved.taken_ms(), as, turn))
        .substr(0, bucket_id_bytes);
  }

  /// They would be given what the backup's policies give to their names.
  void expect_no_strangers(const std::vector<v1::DirectoryItem>& all) {
    std::set<std::pair<std::string, std::int64_t>> saved;
    for (const auto& item : all)
      saved.emplace(item.user().name() + item.policy().name(),
                    item.user().created_ms() + item.policy().created_ms());
    const auto expect_saved = [&](const auto& one) {
      if (!saved.contains({one.name(), one.created_ms()}))
        throw std::runtime_error{fmt::format(
            "the cluster has users or policies of its own, such as {}: restore all into a new "
            "cluster, or buckets with --bucket",
            one.name())};
    };
    v1::PartitionQuery users, policies;
    users.mutable_list_users()->set_items_max(listed_at_once);
    policies.mutable_list_policies()->set_items_max(listed_at_once);
    for (auto* question : {&users, &policies})
      for (auto more = true; more;) {
        const auto reply = ask(in_, to_partition(0), *question);
        for (const auto& one : reply.users()) {
          if (!one.root()) expect_saved(one);
          users.mutable_list_users()->set_after(one.name());
        }
        for (const auto& one : reply.policies()) {
          expect_saved(one);
          policies.mutable_list_policies()->set_after(one.name());
        }
        more = reply.truncated();
      }
  }

  bool revive_at_root(v1::Command& command, const std::string& doing) {
    command.mutable_revival()->set_above_tick(source_.saved.root_tick());
    const auto said = order(in_, routed(to_partition(0), command), doing,
                            {status::ALREADY_EXISTS, status::BUCKET_STATE, status::NO_SUCH_KEY});
    if (said == status::NO_SUCH_KEY)
      throw std::runtime_error{
          fmt::format("{0}: it belongs to the tenant {1}, which this cluster lacks or has deleted: "
                      "see dunlin tenant create --account",
                      doing, accounts::of(command.revival().bucket().owner()))};
    if (said == status::BUCKET_STATE)
      throw std::runtime_error{"the cluster has joined a home meanwhile: repeat the command"};
    return said == status::OK;
  }

  /// Its partition is ready before any client can find it. Gives its id.
  std::string make_bucket(const v1::SavedBucket& bucket, const std::string& as) {
    const auto doing = "making bucket " + as;
    auto record = bucket.record();
    v1::Command command;
    command.mutable_revival()->set_above_tick(bucket.tick());
    for (auto turn = 0; turn < restorings_max; ++turn) {
      record.set_id(id_for(bucket, as, turn));
      command.mutable_revival()->set_prepare(record.id());
      if (order(in_, routed(to_bucket(record.id()), command), doing, {status::SEALED}) ==
          status::OK)
        break;
    }
    if (bucket.rules().versioning() != v1::BucketRules::NEVER) {
      command.mutable_set_bucket_rules()->set_bucket_id(record.id());
      *command.mutable_set_bucket_rules()->mutable_rules() = bucket.rules();
      command.mutable_set_bucket_rules()->mutable_rules()->clear_notifications();
      if (as != record.name() && !bucket.rules().replication().empty()) {
        in_.tell(as + " gets no replication rules");
        command.mutable_set_bucket_rules()->mutable_rules()->clear_replication();
      }
      order(in_, routed(to_bucket(record.id()), command), doing);
    }
    if (as != record.name() && !record.policy().empty()) {
      in_.tell(
          fmt::format("{} gets no policy: that of {} names the other bucket", as, record.name()));
      record.clear_policy();
      record.clear_reused_names();
      record.clear_policy_for_anybody();
      if (drop_setting(record, v1::BucketSetting::ACLS))
        in_.tell(as + " has ACLs switched off, because that policy may have limited them");
    }
    record.set_name(as);
    if (shared_) shared_->keep_rights(record);
    record.set_region(read_map(in_).region());
    drop_setting(record, v1::BucketSetting::LIFECYCLE);
    if (drop_setting(record, v1::BucketSetting::FILES))
      *record.add_settings() = closed_for_restore(bucket.record());
    *command.mutable_revival()->mutable_bucket() = record;
    revive_at_root(command, doing);
    return record.id();
  }

  void set_notifications(const v1::SavedBucket& bucket, const std::string& as,
                         const std::string& id) {
    if (bucket.rules().notifications().empty()) return;
    if (as != bucket.record().name())
      return in_.tell(as + " gets no notification rules, because targets admit buckets by name");
    v1::Command command;
    command.mutable_set_bucket_rules()->set_bucket_id(id);
    command.mutable_set_bucket_rules()->mutable_rules()->set_notifications(
        bucket.rules().notifications());
    order(in_, routed(to_bucket(id), command), "finishing bucket " + as);
    in_.tell(as + " has its notification rules again, so the topology needs their targets");
  }

  /// Last: a quota may be less than what there was, and an old version that expires at once would
  /// shut out the newer ones.
  void set_limits(const v1::SavedBucket& bucket, const std::string& as, const std::string& id) {
    set_notifications(bucket, as, id);
    const auto doing = "finishing bucket " + as;
    v1::Command command;
    if (bucket.rules().has_quota()) {
      command.mutable_set_quota()->set_bucket_id(id);
      *command.mutable_set_quota()->mutable_limits() = bucket.rules().quota().limits();
      auto said = status::TOO_MUCH_AT_ONCE;
      while (said == status::TOO_MUCH_AT_ONCE)
        said = order(in_, routed(to_bucket(id), command), doing,
                     {status::TOO_MUCH_AT_ONCE, status::IN_PIECES});
      if (said == status::IN_PIECES)
        in_.tell(as + " gets no quota: it has been split among partitions meanwhile");
    }
    const auto* lifecycle = find_setting(bucket.record(), v1::BucketSetting::LIFECYCLE);
    if (lifecycle == nullptr) return;
    command.mutable_change_bucket()->set_name(as);
    command.mutable_change_bucket()->set_id(id);
    *command.mutable_change_bucket()->add_set() = *lifecycle;
    order(in_, routed(to_partition(0), command), doing);
  }

  void open_files(const std::string& name, bool is_damaged) {
    if (is_damaged)
      in_.tell(name +
               " lacks some files or bytes, so its export is read-only: copy what can be read");
    const auto bucket = bucket_now(in_, name);
    if (!bucket) throw std::runtime_error{name + " was deleted during its restore"};
    order(in_, routed(to_partition(0), opening_of(*bucket, is_damaged)), "opening bucket " + name);
  }

  /// The oldest first. After a damaged one the others follow: the newest matters most.
  void restore_key(const reviver& by, const std::vector<v1::SavedVersion>& all, bool goes_on) {
    for (auto one = all.rbegin(); one != all.rend(); ++one)
      unless_damaged([&] { restore_version(by, *one, goes_on); },
                     fmt::format(": {:?} is left out", one->key()));
  }

  void restore_version(const reviver& by, const v1::SavedVersion& one, bool goes_on) {
    auto place = goes_on ? by.place_in_cluster(one) : 0;
    if (place == 0) {
      if (!is_readable(by, one)) return;
      if (by.revive(one, false)) return count(one);
      place = by.place_in_cluster(one);
    }
    in_.advance(1, one.record().size());
    if (place == 0)
      pass_over(by, one, done_.left_out,
                "a client has written the key; upgrade all nodes, and restore again");
    else if (place != place_of(one.record()))
      pass_over(by, one, done_.superseded, "a client has replaced it since");
  }

  void restore_row(const reviver& by, const v1::SavedVersion& one) {
    // A file bucket is closed, so only an earlier run can have written the row.
    if (by.revive_row(one) || files::is_file_bucket(by.saved.record())) return count(one);
    pass_over(by, one, done_.superseded, "the cluster has that row already");
  }

  bool is_readable(const reviver& by, const v1::SavedVersion& one) {
    if (has_sealing_key(source_, one)) return true;
    pass_over(by, one, done_.left_out, missing_key);
    return false;
  }

  void pass_over(const reviver& by, const v1::SavedVersion& one, std::uint64_t& total,
                 std::string_view why) {
    in_.tell(fmt::format("{:?} is left out: {}", by.saved.record().name() + "/" + one.key(), why));
    const std::scoped_lock held{guard_};
    ++total;
  }

  void count(const v1::SavedVersion& one) {
    const auto added = amount_of(one);
    in_.advance(added.objects, added.bytes);
    const std::scoped_lock held{guard_};
    done_.versions += added.objects;
    done_.bytes += added.bytes;
  }

  void unless_damaged(const std::function<void()>& work, const std::string& so = {}) try {
    work();
  } catch (const damage& found) {
    in_.tell(found.what() + so);
    const std::scoped_lock held{guard_};
    ++done_.damaged;
  }

  surroundings& in_;
  const restore_source& source_;
  std::optional<shared_directory> shared_;
  std::set<std::string> names_;
  std::mutex guard_;
  restored done_;
  crew crew_;  // last: its jobs use the others
};

/// Unless the cluster has been given settings of its own.
void restore_balance(surroundings& in, const v1::SavedCluster& saved) {
  if (saved.balance().empty()) return;
  v1::Command command;
  command.mutable_set_balance()->set_balance(saved.balance());
  order(in, routed(to_partition(0), command), "restoring [balance]", {status::PRECONDITION_FAILED});
}

void restore_module_settings(surroundings& in, const v1::SavedCluster& saved) {
  for (const auto& one : saved.module_settings()) {
    v1::Command command;
    *command.mutable_revival()->mutable_cluster_setting() = one;
    const auto what = fmt::format("the setting of module {}", one.module());
    if (order(in, routed(to_partition(0), command), "restoring " + what,
              {status::ALREADY_EXISTS}) != status::OK)
      in.tell(what + " is not restored, because the cluster has been given one of its own");
  }
}

std::optional<v1::SavedVersion> saved_object(const archive& from, const v1::SavedBucket& bucket,
                                             const std::string& key) {
  const auto named =
      std::ranges::lower_bound(bucket.rows(), key, {}, &v1::SavedBucket::Rows::last_key);
  if (named == bucket.rows().end()) return std::nullopt;
  const auto rows = from.rows(named->name());
  const auto newest = std::ranges::find(rows.versions(), key, &v1::SavedVersion::key);
  if (newest == rows.versions().end() || newest->record().delete_marker()) return std::nullopt;
  return *newest;
}

}  // namespace

const v1::SavedBucket* find_bucket(const v1::SavedCluster& in, const std::string& name) {
  for (const auto& one : in.buckets())
    if (one.record().name() == name) return &one;
  return nullptr;
}

restored restore_all(surroundings& in, const restore_source& source) {
  restorer work{in, source, shared_directory::find(in, source)};
  std::vector<const v1::SavedBucket*> buckets;
  for (const auto& bucket : source.saved.buckets()) {
    const auto& saved = bucket.record();
    if (const auto now = bucket_now(in, saved.name());
        now && now->id() == saved.id() && now->term() > saved.term()) {
      in.tell(fmt::format("{} needs no restore: its standby has taken over, and {} serves it",
                          saved.name(), now->region()));
      continue;
    }
    work.expect_room(bucket, saved.name());
    buckets.push_back(&bucket);
  }
  if (source.saved.whole()) {
    work.restore_identities();
    restore_balance(in, source.saved);
    restore_module_settings(in, source.saved);
  }
  for (const auto* bucket : buckets)
    work.restore(*bucket, bucket->record().name());
  work.await_names();
  if (source.saved.whole()) note_restore(in, "", 0);
  return work.done();
}

restored restore_bucket(surroundings& in, const restore_source& source, const std::string& bucket,
                        const std::string& as) {
  restorer work{in, source, shared_directory::find(in, source)};
  work.expect_room(saved_bucket(source, bucket), as);
  if (is_open_tree(bucket_now(in, as)) && unfinished_restore(in, as).empty())
    throw restored_before{
        as +
        " was restored before, and may have changed since: restore under another name with --as"};
  note_restore(in, as, source.saved.taken_ms());
  work.restore(saved_bucket(source, bucket), as);
  work.await_names();
  note_restore(in, as, 0);
  return work.done();
}

restored restore_object(surroundings& in, const restore_source& source, const object_wish& wish) {
  const auto& bucket = saved_bucket(source, wish.bucket);
  expect_objects(bucket.record());
  auto version = saved_object(source.from, bucket, wish.key);
  if (!version)
    throw std::runtime_error{
        fmt::format("{} had no object {:?} at that time: choose another backup with --at",
                    wish.bucket, wish.key)};
  if (!has_sealing_key(source, *version))
    throw std::runtime_error{fmt::format("{:?} cannot be restored: {}", wish.key, missing_key)};
  write_anew({in, source.from, bucket, id_of_active_bucket(in, bucket)}, *version, wish.as);
  return {.versions = 1, .bytes = version->record().size()};
}

restored restore_prefix(surroundings& in, const restore_source& source, const object_wish& wish) {
  restorer work{in, source};
  work.restore_anew(saved_bucket(source, wish.bucket), wish);
  return work.done();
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

std::string unfinished_restore(surroundings& in, const std::string& bucket) {
  if (!bucket.empty() && !bucket_now(in, bucket)) return {};  // it was given up and deleted
  const auto facts = read_root(in).facts();
  const auto found =
      std::ranges::find(facts.restores(), bucket, &v1::ClusterFacts::Restore::bucket);
  return found == facts.restores().end() ? "" : name_of_backup(found->taken_ms());
}

}  // namespace dunlin::backup
