// Advisory byte-range locks, which split and merge as in POSIX.
#include "actors/partition/files/lock_index.hpp"
#include "actors/partition/files/operations.hpp"

#include <algorithm>

namespace dunlin::files {

namespace {

constexpr int owner_ranges_max = 2048, waiters_max = 64;
constexpr std::size_t file_lock_owners_max = 4096;

void require_free(const file_locks& held, std::uint64_t client, const std::string& owner,
                  const Range& wanted) {
  if (const auto other = held.in_the_way(client, owner, wanted))
    throw conflict_with(ERR_DENIED, *other, *obstacle_in(*other, wanted));
}

void set_range(State& locks, const Range& changed, bool is_locked) {
  std::vector<Range> all;
  for (const auto& one : locks.ranges()) {
    if (one.first() < changed.first())
      all.emplace_back(one).set_last(std::min(one.last(), changed.first() - 1));
    if (one.last() > changed.last())
      all.emplace_back(one).set_first(std::max(one.first(), changed.last() + 1));
  }
  if (is_locked) all.push_back(changed);
  std::ranges::sort(all, {}, &Range::first);
  locks.clear_ranges();
  Range* last = nullptr;
  for (const auto& one : all) {
    if (!last || last->last() + 1 != one.first() || last->exclusive() != one.exclusive())
      last = &(*locks.add_ranges() = one);
    last->set_last(one.last());
  }
  require(locks.ranges_size() <= owner_ranges_max, ERR_NOSPC);
}

/// Stores the locks, and has those waiters called that they no longer keep out.
StateId store_locks(transaction& tx, State& locks) {
  google::protobuf::RepeatedPtrField<State::Waiter> before;
  before.Swap(locks.mutable_waiters());
  for (const auto& one : before)
    if (obstacle_in(locks, one.range()))
      *locks.add_waiters() = one;
    else
      tx.callbacks.push_back(one.callback());
  return store_state(tx, locks);
}

State locks_of_owner(transaction& tx, const Command& command, const State& open,
                     const file_locks& held) {
  for (const auto& one : held.of_owner(open.client(), command.lock().owner()))
    if (one.open() == open.number()) return one;
  require(held.owners() < file_lock_owners_max, ERR_NOSPC);
  auto locks = new_state(tx, command.caller(), open.inode(), command.lock().owner());
  locks.set_open(open.number());
  return locks;
}

}  // namespace

void lock_range(transaction& tx, const Command& command, Reply& reply) {
  const auto& range = command.lock().range();
  require_regular(tx.inode(command.inode()));
  auto locks = state_to_change(tx, command);
  require(command.lock().has_owner() == (locks.open() == 0) && !is_delegation(locks),
          ERR_BAD_STATEID);
  const file_locks held(tx, command.inode());
  // Intents on these states come before the open's mode, and stored logs rely on that order.
  held.unindexed();
  if (locks.open() == 0) locks = locks_of_owner(tx, command, locks, held);
  const auto open = tx.get(rows::state_of(locks.client(), locks.open())).value_or(State());
  require((open.access() & (range.exclusive() ? share_write : share_read)) != 0, ERR_OPENMODE);
  require_free(held, locks.client(), locks.owner(), range);
  set_range(locks, range, true);
  *reply.mutable_state() = store_locks(tx, locks);
}

void reclaim_lock(const view& in, const Query& query, Reply& reply) {
  const auto& wanted = query.reclaim_lock().range();
  const auto named = find_state(in, query.caller(), query.state(), query.inode());
  const auto& owner = named.open() != 0 ? named.owner() : query.reclaim_lock().owner();
  for (const auto& locks : file_locks(in, query.inode()).of_owner(named.client(), owner))
    for (const auto& one : locks.ranges())
      if (one.first() <= wanted.first() && wanted.last() <= one.last() &&
          one.exclusive() == wanted.exclusive())
        *reply.mutable_state() = id_of(locks);
  require(reply.has_state(), ERR_NO_GRACE);
}

void add_waiter(transaction& tx, const Command& command, const Reply::Conflict& holder) {
  if (!command.wishes().has_mount()) return;
  State::Waiter added;
  *added.mutable_range() = command.lock().range();
  auto& callback = *added.mutable_callback();
  callback.set_kind(Callback::LOCK_IS_FREE);
  callback.set_client(command.caller().client());
  callback.set_inode(command.inode());
  callback.set_owner(command.lock().has_owner() ? command.lock().owner()
                                                : state_to_change(tx, command).owner());
  *callback.mutable_mount() = command.wishes().mount();
  for (auto& locks : file_locks(tx, command.inode()).of_owner(holder.client(), holder.owner())) {
    if (!obstacle_in(locks, added.range())) continue;
    auto& all = *locks.mutable_waiters();
    const auto own = std::ranges::find_if(all, [&](const State::Waiter& one) {
      return one.callback().client() == callback.client() &&
             one.callback().owner() == callback.owner();
    });
    if (own != all.end()) all.erase(own);
    if (all.size() == waiters_max) all.DeleteSubrange(0, 1);  // it asks again by itself
    *all.Add() = added;
    return tx.put(rows::state_of(locks.client(), locks.number()), locks);
  }
}

void unlock_range(transaction& tx, const Command& command, Reply& reply) {
  auto locks = state_to_change(tx, command);
  require(locks.open() != 0, ERR_BAD_STATEID);
  set_range(locks, command.unlock(), false);
  *reply.mutable_state() = store_locks(tx, locks);
}

void free_state(transaction& tx, const Command& command) {
  const auto state = stored_state(tx, command.caller(), command.state(), 0);
  require(state.delegation() == State::REVOKED || (state.open() != 0 && state.ranges().empty()),
          ERR_LOCKS_HELD);
  drop_state(tx, state);
}

void test_lock(const view& in, const Query& query) {
  require_regular(in.inode(query.inode()));
  require_free(file_locks(in, query.inode()), query.caller().client(), query.test_lock().owner(),
               query.test_lock().range());
}

void release_owner(transaction& tx, const Command& command) {
  const file_locks held(tx, command.inode());
  for (const auto& locks : held.of_owner(command.caller().client(), command.release_owner())) {
    require(locks.ranges().empty(), ERR_LOCKS_HELD);
    drop_state(tx, locks);
  }
}

}  // namespace dunlin::files
