// Advisory byte-range locks, which split and merge as in POSIX.
#include "actors/partition/files/operations.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::files {

namespace {

constexpr int owner_ranges_max = 2048;
constexpr std::size_t file_lock_owners_max = 4096;

void require_free(const std::vector<State>& held, std::uint64_t client, const std::string& owner,
                  const Range& wanted) {
  for (const auto& other : held) {
    const auto same_client = other.client() == client || planted(bug::lock_owner_without_client);
    if (same_client && other.owner() == owner) continue;
    for (const auto& range : other.ranges())
      if (range.first() <= wanted.last() && wanted.first() <= range.last() &&
          (range.exclusive() || wanted.exclusive()))
        throw_conflict(ERR_DENIED, other, range);
  }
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

State locks_of_owner(transaction& tx, const Command& command, const State& open,
                     const std::vector<State>& held) {
  for (const auto& one : held)
    if (one.open() == open.number() && one.owner() == command.lock().owner()) return one;
  require(held.size() < file_lock_owners_max, ERR_NOSPC);
  auto locks = new_state(tx, command.caller(), open.inode(), command.lock().owner());
  locks.set_open(open.number());
  return locks;
}

}  // namespace

void lock_range(transaction& tx, const Command& command, Reply& reply) {
  const auto& range = command.lock().range();
  require_regular(tx.inode(command.inode()));
  auto locks = state_to_change(tx, command);
  require(command.lock().has_owner() == (locks.open() == 0), ERR_BAD_STATEID);
  const auto held = states_in(tx, rows::lock, command.inode());
  if (locks.open() == 0) locks = locks_of_owner(tx, command, locks, held);
  const auto open = tx.get(rows::state_of(locks.client(), locks.open())).value_or(State());
  require((open.access() & (range.exclusive() ? share_write : share_read)) != 0, ERR_OPENMODE);
  require_free(held, locks.client(), locks.owner(), range);
  set_range(locks, range, true);
  *reply.mutable_state() = store_state(tx, locks);
}

void unlock_range(transaction& tx, const Command& command, Reply& reply) {
  auto locks = state_to_change(tx, command);
  require(locks.open() != 0, ERR_BAD_STATEID);
  set_range(locks, command.unlock(), false);
  *reply.mutable_state() = store_state(tx, locks);
}

void free_state(transaction& tx, const Command& command) {
  const auto locks = find_state(tx, command.caller(), command.state(), 0);
  require(locks.open() != 0 && locks.ranges().empty(), ERR_LOCKS_HELD);
  drop_state(tx, locks);
}

void test_lock(const view& in, const Query& query) {
  require_regular(in.inode(query.inode()));
  require_free(states_in(in, rows::lock, query.inode()), query.caller().client(),
               query.test_lock().owner(), query.test_lock().range());
}

void release_owner(transaction& tx, const Command& command) {
  for (const auto& locks : states_in(tx, rows::lock, command.inode(), command.caller().client())) {
    if (locks.owner() != command.release_owner()) continue;
    require(locks.ranges().empty(), ERR_LOCKS_HELD);
    drop_state(tx, locks);
  }
}

}  // namespace dunlin::files
