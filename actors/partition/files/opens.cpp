// Opening and closing files, with share reservations.
#include "actors/partition/files/delegations.hpp"
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/operations.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::files {

namespace {

/// One client may have a file open under this many owners.
constexpr std::size_t open_owners_max = 1024;
constexpr int reported_clients_max = 256;

void find_or_create(transaction& tx, const Command& command, Reply& reply) {
  const auto& wish = command.open();
  const auto& who = command.caller();
  const auto directory = directory_for(tx, who, command.inode(), wish.name(), may_execute);
  const auto entry = find_entry(tx, directory.number(), wish.name());
  if (!entry) {
    require(wish.has_create(), ERR_NOENT);
    Command::Create create;
    create.set_name(wish.name());
    create.set_type(REGULAR);
    *create.mutable_attributes() = wish.create();
    return create_file(tx, command, create, reply);
  }
  const auto& file = *reply.mutable_inode() = tx.named_inode(entry->number());
  reply.set_created(!wish.verifier().empty() && wish.verifier() == file.verifier() &&
                    owns(who, file));
  require(!wish.guarded() || reply.created(), ERR_EXIST);
  note_change(tx, directory, *reply.mutable_directory());
}

void require_open_permission(const Caller& who, const Inode& file, std::uint32_t access) {
  // A client must read a program to run it.
  if ((access & share_read) != 0)
    require(permits(who, file, may_read) || permits(who, file, may_execute), ERR_ACCESS);
  if ((access & share_write) != 0) require(permits(who, file, may_write), ERR_ACCESS);
}

bool is_closed(const State& state, const Command::Open& wish) {
  return std::ranges::any_of(wish.closed(), [&](const StateId& one) {
    return one.number() == state.number() && one.seqid() == state.seqid();
  });
}

State open_of_owner(transaction& tx, const Command& command, Inode& file) {
  const auto own = states_in(tx, rows::open, file.number(), command.caller().client());
  // Only this error makes Linux look up a name again after its file was replaced.
  require(file.links() > 0, ERR_STALE);
  for (const auto& one : own) {
    if (one.owner() != command.open().owner()) continue;
    if (!is_closed(one, command.open())) return one;
    DUNLIN_REACHED("files.open_met_delayed_close");
    drop_state(tx, one);
    file = tx.inode(file.number());  // a close continues a truncation
  }
  require(own.size() < open_owners_max, ERR_NOSPC);
  return new_state(tx, command.caller(), file.number(), command.open().owner());
}

void prepare_close_event(transaction& tx, const Command& command, State& state, Reply& reply,
                         std::uint32_t access) {
  auto& file = *reply.mutable_inode();
  if (reply.created()) state.set_created(true);
  if ((access & share_write) == 0) return;
  if (!state.has_content_tick()) state.set_content_tick(file.content_tick());
  if (command.open().has_name() && file_notifier(tx).has_listeners() &&
      remember_name(file, command.inode(), command.open().name()))
    tx.put(rows::inode / file.number(), file);
}

/// The reply names many of the clients in the way, because all of them may be silent.
void require_shareable(const transaction& tx, const Command::Open& wish, const State& own,
                       std::uint32_t access) {
  std::optional<conflict> found;
  for (const auto& other :
       states_in(tx, wish.deny() != 0 ? rows::open : rows::denial, own.inode())) {
    if ((!wish.checks_own() && other.number() == own.number()) ||
        ((other.deny() & access) == 0 && (other.access() & wish.deny()) == 0))
      continue;
    if (!found)
      found = conflict_with(ERR_SHARE_DENIED, other);
    else if (tx.has_rules_of_22() && found->with.other_clients_size() < reported_clients_max)
      found->with.add_other_clients(other.client());
  }
  if (found) throw *found;
}

/// Nobody but its client waits for the end of an ordinary open.
bool is_ordinary(transaction& tx, const State& state) {
  return tx.has_rules_of_22() && tx.source().here().has(shard_of(state.inode())) &&
         state.deny() == 0 && !state.unconfirmed() && !file_notifier(tx).has_listeners();
}

std::uint32_t share_bit(std::uint32_t access, std::uint32_t deny) {
  return 1U << (4 * (access % 4) + deny % 4);
}

/// NFSv4.0 can only go back to what some of the earlier OPENs have asked for (RFC 7530, 16.19.4).
void narrow_shares(State& state, const Command::Downgrade& wish) {
  std::uint32_t kept = 0, access = 0, deny = 0;
  for (std::uint32_t bit = 0; bit < 16; ++bit) {
    if ((state.shares() >> bit & 1U) == 0 || (bit / 4 & ~wish.access()) != 0 ||
        (bit % 4 & ~wish.deny()) != 0)
      continue;
    kept |= 1U << bit;
    access |= bit / 4;
    deny |= bit % 4;
  }
  require(access == wish.access() && deny == wish.deny(), ERR_INVAL);
  state.set_shares(kept);
}

State find_open(const transaction& tx, const Command& command) {
  auto state = state_to_change(tx, command);
  require(state.open() == 0 && !is_delegation(state), ERR_BAD_STATEID);
  return state;
}

}  // namespace

void open_file(transaction& tx, const Command& command, Reply& reply) {
  const auto& wish = command.open();
  if (wish.has_name())
    find_or_create(tx, command, reply);
  else
    *reply.mutable_inode() = tx.inode(command.inode());
  auto& file = *reply.mutable_inode();
  require_regular(file);
  const auto truncates = !reply.created() && wish.create().has_size() && wish.create().size() == 0;
  const auto access = wish.access() | (truncates ? share_write : 0);
  auto state = open_of_owner(tx, command, file);
  require_own_state(tx, state);
  if (!reply.created()) require_open_permission(command.caller(), file, access);
  require_shareable(tx, wish, state, access);
  prepare_close_event(tx, command, state, reply, access);
  if (state.has_opener() && state.opener() != command.caller().uid()) state.set_opener(UINT32_MAX);
  state.set_access(state.access() | wish.access());
  state.set_deny(state.deny() | wish.deny());
  const auto is_new = state.seqid() == 0;
  if (is_new) state.set_unconfirmed(command.wishes().unconfirmed());
  if (is_new) state.set_watched(tx.is_watched);
  if (is_new ? command.stamp().host() != 0 && tx.has_rules_of_22() : state.shares() != 0)
    state.set_shares(state.shares() | share_bit(wish.access(), wish.deny()));
  *reply.mutable_state() = store_state(tx, state);
  reply.set_unconfirmed(state.unconfirmed());
  reply.set_ordinary_open(is_new && is_ordinary(tx, state));
  weigh_delegations(tx, command, access, reply);
  if (!truncates) return;
  Attributes empty;
  empty.set_size(0);
  change_attributes(tx, command.caller(), file, empty);
  tx.touch(file);
}

void reclaim_open(const view& in, const Query& query, Reply& reply) {
  const auto& wanted = query.reclaim_open();
  const auto client = query.caller().client();
  *reply.mutable_inode() = in.inode(query.inode());
  for (const auto& one : states_in(in, rows::open, query.inode(), client))
    if (one.owner() == wanted.owner() && !one.unconfirmed() &&
        (wanted.access() & ~one.access()) == 0 && (wanted.deny() & ~one.deny()) == 0)
      *reply.mutable_state() = id_of(one);
  require(reply.has_state(), ERR_NO_GRACE);
  for (const auto& one : states_in(in, rows::delegation, query.inode(), client))
    if (one.delegation() == State::HELD) *reply.mutable_delegation() = id_of(one);
}

void downgrade(transaction& tx, const Command& command, Reply& reply) {
  const auto& wish = command.downgrade();
  auto state = find_open(tx, command);
  require((wish.access() & ~state.access()) == 0 && (wish.deny() & ~state.deny()) == 0, ERR_INVAL);
  if (state.shares() != 0) narrow_shares(state, wish);
  state.set_access(wish.access());
  state.set_deny(wish.deny());
  *reply.mutable_state() = store_state(tx, state);
}

void close_file(transaction& tx, const Command& command) {
  // A later OPEN of the owner or the end of the client may have dropped it.
  const auto at = rows::state_of(command.caller().client(), command.state().number());
  if (command.delayed() && !tx.get(at)) return;
  drop_state(tx, find_open(tx, command));
}

}  // namespace dunlin::files
