/// FILE STATES: the rows of opens, locks and delegations, by client and by file (F12, F18).
#pragma once

#include "actors/partition/files/rows.hpp"

namespace dunlin::files {

/// One client may have so many states in one shard.
inline constexpr std::uint32_t client_states_max = 65'536;

/// Is thrown when the state of some client stands in the way.
struct conflict {
  Error code;
  Reply::Conflict with;
};
conflict conflict_with(Error code, const State& other, const Range& range = {});

inline bool is_delegation(const State& state) { return state.delegation() != State::NO_DELEGATION; }
inline row<Nothing> place_in(const row<Nothing>& index, const State& state) {
  return index / state.inode() / state.client() / state.number();
}

StateId id_of(const State& state);

/// Refuses a state that is unknown, outdated or of another file. Inode 0 stands for any file.
State stored_state(const view& in, const Caller& who, const StateId& id, std::uint64_t inode);
/// Also refuses a state that is revoked or not confirmed.
State find_state(const view& in, const Caller& who, const StateId& id, std::uint64_t inode);
void test_state(const view& in, const Query& query, Reply& reply);

/// Refuses the command's caller if the state is another Kerberos user's. Only NFSv4.0 needs this,
/// because anybody can name a client there.
void require_own_state(const transaction& tx, const State& state);
/// Returns the command's state of the command's file, if the caller may change it.
State state_to_change(const transaction& tx, const Command& command);

/// Returns the states that the rows under the prefix name. The rest of each row follows `states`.
std::vector<State> states_under(const view& in, const row<Nothing>& prefix,
                                const row<State>& states);
/// Returns the states of a file in one of the indexes `rows::open`, `rows::denial`,
/// `rows::lock` and `rows::delegation`. Client 0 stands for all clients.
std::vector<State> states_in(const view& in, const row<Nothing>& index, std::uint64_t inode,
                             std::uint64_t client = 0);

/// Returns a state that is counted, but not stored yet.
State new_state(transaction& tx, const Caller& who, std::uint64_t inode, const std::string& owner);
/// Stores the state with its next seqid.
StateId store_state(transaction& tx, State& state);
/// An open takes its locks with it.
void drop_state(transaction& tx, const State& state);

/// Notes the command's owner in the locks that have denied it, if it asks for a callback.
void add_waiter(transaction& tx, const Command& command, const Reply::Conflict& holder);

void take_state_step(transaction& tx, const Command& command, Reply& reply);

/// Throws if an open denies this access to others.
void require_undenied(const view& in, std::uint64_t inode, std::uint32_t access);

/// Returns the state, or for locks the open that they belong to.
State open_of(const view& in, const Caller& who, const StateId& id, std::uint64_t inode);
/// Checks a read or write by its state, or by the file's mode if it has no state.
void require_io(const view& in, const Caller& who, const StateId& id, const Inode& file,
                std::uint32_t access);

/// Drops a batch of what an expired client holds in one shard. Returns whether more is left.
bool evict(transaction& tx, const Command& command);

}  // namespace dunlin::files
