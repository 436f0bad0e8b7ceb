// Deleting: a key, which where there are versions only hides it, or one version for good.
#include "actors/partition/machine/notifier.hpp"
#include "actors/partition/machine/replication_watch.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/cache_types.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::machine {

using removal_wish = v1::RemoveVersions::One;

static v1::Removal removal(status::Status code, bool marker = false, std::uint64_t version = 0) {
  v1::Removal made;
  made.set_status(code);
  made.set_marker(marker);
  made.set_version(version);
  return made;
}

static v1::Removal remove_newest(context& at, object_name name,
                                 const std::optional<current_object>& newest,
                                 const v1::BucketRules& rules, const notifier& notes) {
  if (rules.versioning() == v1::BucketRules::NEVER) {
    if (!newest) return removal(status::OK);
    drop_only_version(at, name, *newest);
    notes.report(at, notes.removal(false), name.key, newest->record);
    return removal(status::OK);
  }
  v1::ObjectRecord marker;
  marker.set_delete_marker(true);
  const auto done = add_version(at, name, std::move(marker), newest, rules);
  notes.report(at, notes.removal(true), name.key, done.object());
  return removal(status::OK, true, done.version());
}

v1::Removal remove_key(context& at, object_name name, const v1::BucketRules& rules,
                       const notifier& notes) {
  return remove_newest(at, name, find_newest(at, name), rules, notes);
}

// ---- keys ----

/// How many part rows go to garbage with it, at most.
static std::uint64_t parts_of(const context& at, object_name name, const v1::VersionId& version) {
  const auto found = find_version(at, name, version);
  return found ? static_cast<std::uint64_t>(found->record.parts_size()) : 0;
}

/// OK, or why a command on so many keys is refused as a whole.
static status::Status check_bucket(const context& at, std::string_view bucket_id,
                                   const std::vector<std::string_view>& all) {
  const auto is_key = [](std::string_view key) {
    return !key.empty() && key.size() <= key_bytes_max;
  };
  if (all.empty() || all.size() > items_max) return status::INVALID;
  const auto [least, greatest] = std::ranges::minmax(all);
  const auto code = at.owns_place(bucket_id, least.substr(0, key_bytes_max));
  if (code != status::OK) return code;
  // Nothing is there, but who asks may have meant the bucket that has the name now.
  if (at.sealed(bucket_id)) return status::SEALED;
  if (!std::ranges::all_of(all, is_key)) return status::INVALID;
  return at.owns(bucket_id, greatest) == status::OK ? status::OK : status::IN_PIECES;
}

static status::Status check(const context& at, const v1::DeleteObjects& command) {
  if (command.has_precondition() && command.keys_size() != 1) return status::INVALID;
  const auto& id = command.bucket_id();
  const std::vector<std::string_view> all(command.keys().begin(), command.keys().end());
  if (const auto code = check_bucket(at, id, all); code != status::OK) return code;
  std::uint64_t parts = 0;
  for (const auto& key : command.keys()) {
    if (command.has_precondition()) return check(command.precondition(), find_object(at, id, key));
    if (command.keys_size() > 1) parts += parts_of(at, {id, key}, {});
  }
  return parts > part_rows_per_command ? status::TOO_MUCH_AT_ONCE : status::OK;
}

static void remove_unannounced(context& at, object_name name) {
  const auto found = find_newest(at, name);
  if (!found || !found->record.upload_id().empty()) return;
  at.bury(item_of(name.bucket_id, name.key), found->record.layout());
  at.store.erase(table::objects, found->row);
}

v1::CommandReply apply(context& at, const v1::DeleteObjects& command) {
  if (const auto code = check(at, command); code != status::OK) return reply(code, at.state.tick());
  const auto rules = rules_of(at, command.bucket_id());
  const notifier notes(at, command.bucket_id(), rules);
  for (const auto& key : command.keys())
    if (auto refused =
            notes.refusal(notes.removal(rules.versioning() != v1::BucketRules::NEVER), key))
      return *refused;
  auto answer = reply(status::OK);
  for (const auto& key : command.keys()) {
    const object_name name{command.bucket_id(), key};
    if (planted(bug::outbox_entry_skipped) && &key != &*command.keys().rbegin())
      remove_unannounced(at, name);
    auto done = remove_key(at, name, rules, notes);
    if (rules.versioning() != v1::BucketRules::NEVER) *answer.add_removals() = std::move(done);
  }
  answer.set_tick(at.state.tick());
  return answer;
}

// ---- versions ----

static bool has_older(const context& at, object_name name) {
  int rows = 0;
  each(at.store, table::objects, keys::object_key(name.bucket_id, name.key),
       [&](std::string_view, std::string_view) { return ++rows < 2; });
  return rows > 1;
}

/// Who expires versions has looked a moment ago, and a client may have brought one back since.
static bool still_is(const context& at, object_name name, const current_object& found,
                     removal_wish::Only wanted) {
  switch (wanted) {
    case removal_wish::NONCURRENT: return find_newest(at, name)->row != found.row;
    case removal_wish::LONE_MARKER: return found.record.delete_marker() && !has_older(at, name);
    default: return true;
  }
}

static v1::Removal remove_version(context& at, object_name name, const removal_wish& wish,
                                  const notifier& notes) {
  const auto found = find_version(at, name, wish.version());
  if (!found) return removal(status::OK);
  if (const auto code = check(wish.precondition(), found); code != status::OK) return removal(code);
  if (!still_is(at, name, *found, wish.only())) return removal(status::PRECONDITION_FAILED);
  if (at.running->cause().operation() == v1::Cause::LIFECYCLE &&
      awaits_replication(found->record) &&
      is_replicated(rules_of(at, name.bucket_id), name.key, found->record))
    return removal(status::PRECONDITION_FAILED);
  const bool held = found->record.legal_hold() == v1::HOLD_ON &&
                    !(planted(bug::bypass_lifts_a_hold) && wish.bypass_governance());
  if (held || is_retained(at, found->record, wish.bypass_governance())) {
    DUNLIN_REACHED("machine.locked_version_kept");
    return removal(status::LOCKED);
  }
  drop_version(at, name, *found);
  notes.report(at, notes.removal(false), name.key, found->record);
  return removal(status::OK, found->record.delete_marker());
}

static status::Status check(const context& at, const v1::RemoveVersions& command) {
  const auto& id = command.bucket_id();
  std::vector<std::string_view> all;
  for (const auto& one : command.all())
    all.emplace_back(one.key());
  if (const auto code = check_bucket(at, id, all); code != status::OK) return code;
  std::uint64_t parts = 0;
  for (const auto& one : command.all())
    if (command.all_size() > 1) parts += parts_of(at, {id, one.key()}, one.version());
  return parts > part_rows_per_command ? status::TOO_MUCH_AT_ONCE : status::OK;
}

v1::CommandReply apply(context& at, const v1::RemoveVersions& command) {
  if (const auto code = check(at, command); code != status::OK) return reply(code, at.state.tick());
  const auto rules = rules_of(at, command.bucket_id());
  const notifier notes(at, command.bucket_id(), rules);
  for (const auto& one : command.all()) {
    const auto makes_marker = !one.has_version() && rules.versioning() != v1::BucketRules::NEVER;
    if (auto refused = notes.refusal(notes.removal(makes_marker), one.key())) return *refused;
  }
  auto answer = reply(status::OK);
  for (const auto& one : command.all()) {
    const object_name name{command.bucket_id(), one.key()};
    if (one.has_version()) {
      *answer.add_removals() = remove_version(at, name, one, notes);
      continue;
    }
    const auto newest = find_newest(at, name);
    const auto code = check(one.precondition(), as_object(newest));
    *answer.add_removals() =
        code == status::OK ? remove_newest(at, name, newest, rules, notes) : removal(code);
  }
  answer.set_tick(at.state.tick());
  return answer;
}

}  // namespace dunlin::machine
