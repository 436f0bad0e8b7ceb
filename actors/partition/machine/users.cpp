// Users and their access keys (docs/decisions/0012). Every change of a user, its keys or what is
// attached to it goes through store_user().
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/directory.hpp"
#include "messages/cache_types.hpp"
#include "messages/key_limits.hpp"
#include "messages/users/history.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::machine {

static constexpr int keys_of_user_max = 8;
/// Backups and other regions get all keys of a user in one record.
static constexpr std::size_t limited_keys_max = 100, limited_keys_bytes_max = 48U << 10U;
/// The row is a DirectoryItem that has only keys, the oldest first.
static constexpr std::string_view former_root_keys_row = "former root keys";
static constexpr int former_root_keys_max = 1000;

std::optional<v1::UserRecord> find_user_named(const context& at, std::string_view name) {
  return at.get<v1::UserRecord>(table::users, name);
}

static std::optional<v1::AccessKeyRecord> find_key(const context& at, std::string_view access_key) {
  return at.get<v1::AccessKeyRecord>(table::access_keys, access_key);
}

/// The key, if it is the user's.
static std::optional<v1::AccessKeyRecord> find_key_of(const context& at, std::string_view user,
                                                      std::string_view access_key) {
  auto key = find_key(at, access_key);
  if (key && key->user() != user) key.reset();
  return key;
}

// ---- the index of keys by user ----
//
// A cluster is seeded with a key that is not in it, as it was before there was an index: entries
// make the same rows in every release (tests: golden). So the index is empty, and the only key is
// the seeded one, or it is complete: the first change of any user or key completes it. It does not
// become empty again, since the root user keeps a key.

static bool index_is_empty(const context& at) {
  bool empty = true;
  at.store.scan(table::user_keys, {}, [&](auto, auto) { return empty = false; });
  return empty;
}

static void complete_index(context& at) {
  if (!index_is_empty(at)) return;
  std::vector<std::string> rows;
  at.store.scan(table::access_keys, {}, [&](std::string_view, std::string_view value) {
    const auto key = context::parse<v1::AccessKeyRecord>(value);
    rows.push_back(keys::user_key(key.user(), key.access_key()));
    return true;
  });
  if (!rows.empty()) DUNLIN_REACHED("machine.seeded_key_indexed");
  for (const auto& row : rows)
    at.store.put(table::user_keys, row, {});
}

static std::vector<v1::AccessKeyRecord> all_keys_of(const context& at, std::string_view user) {
  std::vector<v1::AccessKeyRecord> found;
  at.store.scan(table::access_keys, {}, [&](std::string_view, std::string_view value) {
    auto key = context::parse<v1::AccessKeyRecord>(value);
    if (key.user() == user) found.push_back(std::move(key));
    return true;
  });
  return found;
}

std::vector<v1::AccessKeyRecord> keys_of(const context& at, std::string_view user) {
  if (index_is_empty(at)) return all_keys_of(at, user);
  std::vector<std::string> names;
  const auto start = keys::keys_of_user(user);
  each(at.store, table::user_keys, start, [&](std::string_view row, std::string_view) {
    names.emplace_back(row.substr(start.size()));
    return true;
  });
  std::vector<v1::AccessKeyRecord> found;
  for (const auto& name : names) {
    auto key = find_key(at, name);
    if (!key) throw store_error(ec::damaged, "the index of keys names one that is not there");
    found.push_back(std::move(*key));
  }
  return found;
}

// ---- the index of former names, whose rows lie among those of the keys ----

/// No user's name has a blank.
static std::string rows_of_former(const std::string& name) {
  return keys::keys_of_user("former " + name);
}

static void index_former_names(context& at, const v1::UserRecord& user, bool is_stored) {
  if (!has_rules_of_23(at.state)) return;
  const auto history = users::history_of(user);
  for (const auto& one : history.names())
    if (const auto row = rows_of_former(one.name()) + user.name(); is_stored)
      at.store.put(table::user_keys, row, {});
    else
      at.store.erase(table::user_keys, row);
}

std::vector<std::string> former_holders(const context& at, const std::string& name) {
  std::vector<std::string> all;
  const auto start = rows_of_former(name);
  each(at.store, table::user_keys, start, [&](std::string_view row, std::string_view) {
    all.emplace_back(row.substr(start.size()));
    return true;
  });
  return all;
}

bool inherits_name(const context& at, const std::string& name, const std::string& taker) {
  return std::ranges::any_of(former_holders(at, name), [&](auto& one) { return one != taker; });
}

void erase_user_row(context& at, const std::string& name) {
  if (const auto user = find_user_named(at, name)) index_former_names(at, *user, false);
  at.store.erase(table::users, name);
}

// ---- changes ----

static void announce_key(context& at, v1::AccessKeyRecord key) {
  key.set_tick(at.next_tick());
  at.put(table::access_keys, key.access_key(), key);
  at.announce(key.tick(), cached::user, key.access_key());
}

std::uint64_t store_user(context& at, v1::UserRecord& user) {
  complete_index(at);
  if (accounts::is_tenants(user.name()) || user.has_tenant()) note_tenants_in_map(at);
  user.set_tick(at.next_tick());
  at.put(table::users, user.name(), user);
  index_former_names(at, user, true);
  for (auto& key : keys_of(at, user.name()))
    announce_key(at, std::move(key));
  note_change(at, v1::DirectoryItem::USER, user.name());
  return user.tick();
}

/// OK at the tick of what caches hold under the key now.
static v1::CommandReply reply_of_key(const context& at, std::string_view access_key) {
  return reply(status::OK, find_key(at, access_key)->tick());
}

static void add_key(context& at, const std::string& user, const std::string& access_key,
                    const std::string& secret, bool revoked,
                    const v1::KeyLimits* limits = nullptr) {
  complete_index(at);
  v1::AccessKeyRecord key;
  key.set_access_key(access_key);
  key.set_secret(secret);
  key.set_user(user);
  key.set_revoked(revoked);
  if (limits) *key.mutable_limits() = *limits;
  key.set_created_ms(at.stamp_ms());
  at.put(table::access_keys, key.access_key(), key);
  at.store.put(table::user_keys, keys::user_key(key.user(), key.access_key()), {});
}

static v1::DirectoryItem former_root_keys(const context& at) {
  return at.get<v1::DirectoryItem>(table::settings, former_root_keys_row)
      .value_or(v1::DirectoryItem());
}

/// A node may still have the key in its variables, and must not create it again. A secret in plain
/// text is not kept, because no job would seal it later.
static void remember_root_key(context& at, const v1::AccessKeyRecord& key) {
  auto all = former_root_keys(at);
  if (all.keys_size() == former_root_keys_max) all.mutable_keys()->DeleteSubrange(0, 1);
  auto& kept = *all.add_keys();
  kept.set_access_key(key.access_key());
  if (key.secret().starts_with("sealed:")) kept.set_secret(key.secret());
  at.put(table::settings, former_root_keys_row, all);
}

/// Answers the tick of its removal.
static std::uint64_t erase_key(context& at, const v1::AccessKeyRecord& key) {
  complete_index(at);
  if (key.user() == "root" && has_rules_of_23(at.state)) remember_root_key(at, key);
  at.store.erase(table::access_keys, key.access_key());
  at.store.erase(table::user_keys, keys::user_key(key.user(), key.access_key()));
  const auto removed = at.next_tick();
  if (!planted(bug::deleted_key_not_announced))
    at.announce(removed, cached::user, key.access_key());
  return removed;
}

void replace_user(context& at, v1::UserRecord user, const std::vector<v1::AccessKeyRecord>& all) {
  complete_index(at);
  if (const auto before = find_user_named(at, user.name()))
    index_former_names(at, *before, false);
  else
    at.count_one_more(counted::users, user.name());
  for (const auto& held : keys_of(at, user.name()))
    if (std::ranges::none_of(all, [&](auto& one) { return one.access_key() == held.access_key(); }))
      erase_key(at, held);
  for (auto key : all) {
    if (const auto held = find_key(at, key.access_key()))
      at.store.erase(table::user_keys, keys::user_key(held->user(), held->access_key()));
    key.set_user(user.name());
    at.put(table::access_keys, key.access_key(), key);
    at.store.put(table::user_keys, keys::user_key(key.user(), key.access_key()), {});
  }
  store_user(at, user);
}

void remove_user(context& at, const std::string& name) {
  if (!find_user_named(at, name)) return;
  for (const auto& key : keys_of(at, name))
    erase_key(at, key);
  at.count_one_less(counted::users, name);
  erase_user_row(at, name);
}

v1::CommandReply apply(context& at, const v1::CreateUser& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  if (!is_short_name(command.name()) || command.display_name().size() > name_bytes_max ||
      !small_enough(command))
    return reply(status::INVALID);
  const bool dated = has_rules_of_9(at.state);
  if (find_user_named(at, command.name()) || (dated && has_user_in_any_case(at, command.name())))
    return reply(status::ALREADY_EXISTS, at.state.tick());
  if (!at.count_one_more(counted::users, command.name()))
    return reply(at.at_limit(), at.state.tick());
  v1::UserRecord user;
  user.set_name(command.name());
  user.set_display_name(command.display_name());
  user.set_created_ms(at.stamp_ms());
  if (dated) user.set_born(at.state.tick() + 1);
  if (command.has_particulars()) *user.mutable_particulars() = command.particulars();
  if (!command.particulars().trust().empty()) user.set_trust_tick(at.state.tick());
  if (has_rules_of_23(at.state) && inherits_name(at, user.name(), user.name())) {
    v1::NameHistory history;
    history.set_is_heir(true);
    users::set_history(user, history);
  }
  if (!command.secret().empty()) add_key(at, user.name(), user.name(), command.secret(), true);
  return reply(status::OK, store_user(at, user));
}

bool owns_buckets(const context& at, std::string_view user) {
  bool found = false;
  each(at.store, table::bucket_owners, keys::owner(user), [&](auto, auto) {
    found = true;
    return false;
  });
  return found;
}

v1::CommandReply apply(context& at, const v1::DeleteUser& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  const auto user = find_user_named(at, command.name());
  if (!user) return reply(status::NO_SUCH_KEY, at.state.tick());
  const auto all_keys = keys_of(at, user->name());
  const bool only_its_own = has_rules_of_9(at.state) && all_keys.size() == 1 &&
                            all_keys.front().access_key() == user->name();
  if (user->root() || user->attached_size() > 0 || user->inline_policies_size() > 0 ||
      user->groups_size() > 0 || user->members() > 0 || (!all_keys.empty() && !only_its_own) ||
      owns_buckets(at, user->name()))
    return reply(status::IN_USE, at.state.tick());
  if (only_its_own) erase_key(at, all_keys.front());
  erase_user_row(at, user->name());
  at.count_one_less(counted::users, user->name());
  note_change(at, v1::DirectoryItem::USER, user->name());
  // No cache holds a user that has no key, so nobody need hear of it.
  return reply(status::OK, at.next_tick());
}

static bool has_room_for(const context& at, const v1::CreateAccessKey& command) {
  std::size_t alike = 0, bytes = command.ByteSizeLong();
  for (const auto& key : keys_of(at, command.user())) {
    if (key.has_limits() != command.has_limits()) continue;
    ++alike;
    bytes += key.ByteSizeLong();
  }
  if (!command.has_limits()) return alike < keys_of_user_max;
  return alike < limited_keys_max && bytes <= limited_keys_bytes_max;
}

/// Sealing makes a secret longer than a name may be.
static bool is_secret(const context& at, std::string_view text) {
  if (!has_rules_of_22(at.state) || text.size() <= name_bytes_max) return is_name(text);
  return is_name(text.substr(0, name_bytes_max)) && is_name(text.substr(name_bytes_max));
}

v1::CommandReply apply(context& at, const v1::CreateAccessKey& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  if (!is_short_name(command.access_key()) || !is_secret(at, command.secret()))
    return reply(status::INVALID);
  auto user = find_user_named(at, command.user());
  if (!user) return reply(status::NO_SUCH_KEY, at.state.tick());
  if (find_key(at, command.access_key())) return reply(status::ALREADY_EXISTS, at.state.tick());
  if (command.has_limits() && user->root()) return reply(status::INVALID);
  if (!has_room_for(at, command)) return reply(at.at_limit(), at.state.tick());
  add_key(at, user->name(), command.access_key(), command.secret(), command.has_limits(),
          command.has_limits() ? &command.limits() : nullptr);
  store_user(at, *user);
  return reply_of_key(at, command.access_key());
}

/// Without it nobody could make the root user another one.
static bool last_way_in(const context& at, const v1::UserRecord& user,
                        const v1::AccessKeyRecord& key) {
  if (!user.root() || key.revoked()) return false;
  const auto all = keys_of(at, user.name());
  return std::none_of(all.begin(), all.end(), [&](const v1::AccessKeyRecord& other) {
    return !other.revoked() && other.access_key() != key.access_key();
  });
}

v1::CommandReply apply(context& at, const v1::SetAccessKey& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  auto user = find_user_named(at, command.user());
  auto key = find_key_of(at, command.user(), command.access_key());
  if (!user || !key) return reply(status::NO_SUCH_KEY, at.state.tick());
  if (is_active(*key) != command.revoked()) return reply_of_key(at, key->access_key());
  if (command.revoked() && last_way_in(at, *user, *key))
    return reply(status::IN_USE, at.state.tick());
  if (key->has_limits())
    key->mutable_limits()->set_active(!command.revoked());
  else
    key->set_revoked(command.revoked());
  at.put(table::access_keys, key->access_key(), *key);
  store_user(at, *user);
  return reply_of_key(at, key->access_key());
}

v1::CommandReply apply(context& at, const v1::DeleteAccessKey& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  auto user = find_user_named(at, command.user());
  const auto key = find_key_of(at, command.user(), command.access_key());
  if (!user || !key) return reply(status::NO_SUCH_KEY, at.state.tick());
  if (last_way_in(at, *user, *key)) return reply(status::IN_USE, at.state.tick());
  const auto removed = erase_key(at, *key);
  store_user(at, *user);
  return reply(status::OK, removed);
}

// ---- reads ----

status::Status answer(const context& at, const v1::GetUser& query, v1::QueryReply& reply) {
  if (!at.root()) return status::WRONG_PARTITION;
  auto user = find_user_named(at, query.name());
  if (!user && query.any_case() && is_short_name(query.name()))
    if (const auto name = row_in_any_case(at, table::users, {}, query.name()))
      user = find_user_named(at, *name);
  if (!user) return status::NO_SUCH_KEY;
  for (auto& key : keys_of(at, user->name()))
    *reply.add_access_keys() = std::move(key);
  if (is_cluster_root(*user)) *reply.mutable_former_keys() = former_root_keys(at).keys();
  *reply.mutable_user() = std::move(*user);
  return status::OK;
}

status::Status answer(const context& at, const v1::ListUsers& query, v1::QueryReply& reply) {
  if (!at.root()) return status::WRONG_PARTITION;
  const auto wanted = static_cast<int>(std::min(query.items_max(), items_max));
  if (wanted == 0) return status::OK;
  const auto from = query.after().empty() ? std::string{} : query.after() + '\0';
  at.store.scan(table::users, from, [&](std::string_view, std::string_view value) {
    reply.set_truncated(reply.users_size() == wanted || reply.ByteSizeLong() > reply_bytes_max);
    if (reply.truncated()) return false;
    *reply.add_users() = context::parse<v1::UserRecord>(value);
    reply.set_next_after(reply.users().rbegin()->name());
    return true;
  });
  return status::OK;
}

}  // namespace dunlin::machine
