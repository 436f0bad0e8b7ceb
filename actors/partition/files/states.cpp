#include "actors/partition/files/states.hpp"

#include "actors/partition/files/tree.hpp"

namespace dunlin::files {

static constexpr std::uint32_t client_states_max = 65'536;

static row<Nothing> place_in(const row<Nothing>& index, const State& state) {
  return index / state.inode() / state.client() / state.number();
}

static void count_states(transaction& tx, std::uint64_t client, int step) {
  auto holder = tx.get(rows::holder / client).value_or(Holder());
  holder.set_states(holder.states() + step);
  require(holder.states() <= client_states_max, ERR_NOSPC);
  tx.put(rows::holder / client, holder);
}

void throw_conflict(Error code, const State& other, const Range& range) {
  conflict found{code, {}};
  found.with.set_client(other.client());
  found.with.set_owner(other.owner());
  *found.with.mutable_range() = range;
  throw found;
}

State find_state(const view& in, const Caller& who, const StateId& id, std::uint64_t inode) {
  auto state = in.get(rows::state / who.client() / id.number());
  require(state && (inode == 0 || state->inode() == inode), ERR_BAD_STATEID);
  const auto ahead = id.seqid() == 0 ? 0 : static_cast<std::int32_t>(id.seqid() - state->seqid());
  require(ahead == 0, ahead < 0 ? ERR_OLD_STATEID : ERR_BAD_STATEID);
  return std::move(*state);
}

std::vector<State> states_in(const view& in, const row<Nothing>& index, std::uint64_t inode,
                             std::uint64_t client) {
  const auto of_file = index / inode;
  const auto states = client == 0 ? rows::state : rows::state / client;
  std::vector<State> all;
  for (const auto& one : in.scan(client == 0 ? of_file : of_file / client, SIZE_MAX))
    if (auto state = in.get(states / one.rest)) all.push_back(std::move(*state));
  return all;
}

State new_state(transaction& tx, const Caller& who, std::uint64_t inode, const std::string& owner) {
  require(who.client() != 0 && owner.size() <= owner_bytes_max, ERR_INVAL);
  count_states(tx, who.client(), 1);
  State state;
  state.set_number(tx.next_tick());
  state.set_client(who.client());
  state.set_inode(inode);
  state.set_owner(owner);
  return state;
}

StateId store_state(transaction& tx, State& state) {
  if (state.seqid() == 0) tx.put(place_in(state.open() == 0 ? rows::open : rows::lock, state), {});
  if (state.deny() != 0) tx.put(place_in(rows::denial, state), {});
  state.set_seqid(std::max(state.seqid() + 1, 1U));
  tx.put(rows::state / state.client() / state.number(), state);
  StateId id;
  id.set_number(state.number());
  id.set_seqid(state.seqid());
  return id;
}

void drop_state(transaction& tx, const State& state) {
  tx.erase(rows::state / state.client() / state.number());
  count_states(tx, state.client(), -1);
  if (state.open() != 0) return tx.erase(place_in(rows::lock, state));
  for (const auto& locks : states_in(tx, rows::lock, state.inode(), state.client()))
    if (locks.open() == state.number()) drop_state(tx, locks);
  tx.erase(place_in(rows::open, state));
  tx.erase(place_in(rows::denial, state));
  tidy(tx, state.inode());
}

void require_undenied(const view& in, std::uint64_t inode, std::uint32_t access) {
  for (const auto& other : states_in(in, rows::denial, inode))
    if ((other.deny() & access) != 0) throw_conflict(ERR_LOCKED, other);
}

void require_io(const view& in, const Caller& who, const StateId& id, const Inode& file,
                std::uint32_t access) {
  require_regular(file);
  if (id.number() != 0) {
    auto state = find_state(in, who, id, file.number());
    if (state.open() != 0)
      state = in.get(rows::state / who.client() / state.open()).value_or(State());
    if ((state.access() & access) != 0) return;
    // A client may read through an open for writing, to fill the rest of a cached page.
    require(access == share_read, ERR_OPENMODE);
  }
  const auto allowed = access == share_write
                           ? permits(who, file, may_write)
                           : permits(who, file, may_read) || permits(who, file, may_execute);
  require(allowed || owns(who, file), ERR_ACCESS);
  require_undenied(in, file.number(), access);
}

bool evict(transaction& tx, const Command::Evict& wish) {
  const auto states = rows::state / wish.client();
  for (const auto& one : tx.scan(states, batch_rows)) {
    if (tx.size() >= batch_rows) return true;
    if (tx.get(states / one.rest)) drop_state(tx, one.value);
  }
  if (!wish.with_slots()) return false;
  for (const auto& one : tx.scan(rows::slot / wish.client(), SIZE_MAX))
    tx.erase(rows::slot / wish.client() / one.rest);
  tx.erase(rows::holder / wish.client());
  return false;
}

}  // namespace dunlin::files
