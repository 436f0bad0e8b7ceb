// The sequence numbers of NFSv4.0's owners (RFC 7530, 9.1.7 to 9.1.11). The node judges them as it
// judges the slots of a session, and the partition answers a repeat that comes through another
// node.
#include "actors/nfs_gateway/operations.hpp"
#include "messages/bucket_hash.hpp"

namespace dunlin::nfs {

namespace {

/// The arguments of each of these operations are shorter, unless an OPEN has many attributes.
constexpr std::size_t compared_bytes_max = 4096;

std::uint64_t owner_name(bool holds_locks, std::string_view owner) {
  return bucket_hash(rpc::writer().flag(holds_locks).opaque(owner).bytes) | 1U;
}

/// Returns 0 for a state that no partition stores, because several owners may share it.
std::uint64_t state_name(const file_ref& file, std::uint64_t number) {
  if (!file.in || number == 0 || number >= first_number(shard_count)) return 0;
  return bucket_hash(rpc::writer().fixed(file.in->id).u64(number).bytes) | 1U;
}

std::uint64_t request_name(compound& c, std::uint32_t code) {
  const auto& file = c.file();
  const auto arguments =
      rpc::reader(c.in).fixed(std::min(c.in.left(), compared_bytes_max) & ~std::size_t{3});
  rpc::writer out;
  out.u32(code).u32(c.credential.uid()).opaque(file.in ? file.in->id : "").u64(file.number);
  return bucket_hash(out.fixed(arguments).bytes) | 1U;
}

/// Reads as much of the arguments as names the owners. Returns the stateid among them.
StateId read_turn(compound& c, std::uint32_t code, owner_turn& turn) {
  if (code == op::open) {
    turn.sequence = c.in.u32();
    c.in.u64();  // the access and the denial
    turn.owner = owner_name(false, read_state_owner(c));
    return {};
  }
  auto has_new_owner = false;
  if (code == op::lock) {
    c.in.fixed(24);  // the type, whether it is reclaimed, and the range
    has_new_owner = c.in.flag();
  }
  if (code == op::locku) c.in.u32();
  const auto number_is_first = code == op::close || code == op::locku || has_new_owner;
  if (number_is_first) turn.sequence = c.in.u32();
  auto state = read_state(c);
  require(state.number() != 0, ERR_BAD_STATEID);
  if (!number_is_first) turn.sequence = c.in.u32();
  if (has_new_owner) {
    turn.lock_sequence = c.in.u32();
    const auto holder = c.client;
    turn.lock_owner = owner_name(true, read_state_owner(c));
    require(c.client == holder, !has_id_mark(c.client) ? ERR_STALE_CLIENTID
                                : has_id_mark(holder)  ? ERR_BAD_STATEID
                                                       : ERR_STALE_STATEID);
  }
  return state;
}

bool may_have_gaps(const served_session& session) {
  return session.record.adoptions() > 0 || session.owners.has_gaps;
}

/// Returns 0 if the partition does not know the state either. It may still have kept the reply.
task<std::uint64_t> find_owner(compound& c, std::uint64_t state, std::uint64_t number) {
  if (state == 0) co_return 0;
  if (const auto known = c.session->lock()->owners.owner_of(state); known != 0) co_return known;
  Query query;
  query.mutable_state()->set_number(number);
  query.mutable_test_state();
  Reply reply;
  try {
    reply = co_await ask(c, c.file(), query);
  } catch (const refusal&) {
    co_return 0;
  }
  if (!reply.has_tested()) co_return 0;
  const auto holds_locks = reply.tested().open() != 0;
  const auto name = owner_name(holds_locks, reply.tested().owner());
  const auto session = c.session->lock();
  // The owner may have been released at another node, and have begun again.
  if (holds_locks && may_have_gaps(*session)) session->owners.forget(name);
  session->owners.note_state(state, name);
  co_return name;
}

bool is_in_order(const served_session& session, std::uint32_t code, owner_turn& turn) {
  using order = owner_table::order;
  const auto& owners = session.owners;
  const auto is = owners.judge(turn.owner, turn.sequence, turn.request);
  turn.is_repeat = is == order::repeated;
  turn.begins_anew = code == op::open && !turn.is_repeat &&
                     (is == order::unknown || !owners.find(turn.owner)->is_confirmed);
  if (turn.is_repeat || turn.begins_anew) return true;
  if (may_have_gaps(session)) return is != order::behind;
  const auto* locks = owners.find(turn.lock_owner);
  if (locks && locks->open_state == turn.state && locks->sequence + 1 != turn.lock_sequence)
    return false;
  return is == order::unknown || is == order::next;
}

void repeat_reply(compound& c, const owner_table::owner& known) {
  c.in.fixed(known.argument_bytes);
  if (known.status != OK) c.error_value = known.result;
  require(known.status == OK, known.status);
  c.out.fixed(known.result);
  if (known.inode == c.file().number) return;
  c.file().number = known.inode;
  c.file().known.reset();
}

/// A client that sends another OPEN instead of OPEN_CONFIRM does not want the first one.
task<void> drop_unconfirmed(compound& c, owner_table::unconfirmed_open open) {
  Command command;
  command.set_inode(open.inode);
  command.mutable_caller()->set_client(c.client);
  command.mutable_caller()->set_uid(c.credential.uid());
  command.mutable_state()->set_number(open.state);
  command.set_state_step(DROP_UNCONFIRMED);
  co_await call(c.cluster, open.bucket_id, command);
}

void note_lock_sequence(owner_table& owners, const owner_turn& turn, bool has_locked) {
  const auto* known = owners.find(turn.lock_owner);
  if (!has_locked && (!known || known->sequence + 1 != turn.lock_sequence)) return;
  auto& locks = owners.use(turn.lock_owner);
  locks.sequence = turn.lock_sequence;
  locks.request = 0;  // the open owner has the reply
  if (has_locked) locks.open_state = turn.state;
}

}  // namespace

task<bool> take_owner_turn(compound& c, std::uint32_t code) {
  c.place.reset();
  if (code != op::open && code != op::open_confirm && code != op::open_downgrade &&
      code != op::close && code != op::lock && code != op::locku)
    co_return false;
  const auto arguments = c.in;
  owner_turn turn{.request = request_name(c, code), .bytes_left = c.in.left()};
  const auto state = read_turn(c, code, turn);
  c.in = arguments;
  co_await attach_client(c);
  turn.state = state_name(c.file(), state.number());
  if (code != op::open) turn.owner = co_await find_owner(c, turn.state, state.number());
  auto fits = is_in_order(*c.session->lock(), code, turn);
  if (!fits) {
    // Another node may have served the requests in between.
    const auto id = c.session->lock()->record.id();
    co_await adopt_or_expire(c, id);
    fits = is_in_order(*c.session->lock(), code, turn);
  }
  require(fits, ERR_BAD_SEQID);
  owner_table::owner known;
  if (const auto session = c.session->lock();
      const auto* found = session->owners.find(turn.owner)) {
    known = *found;
    if (!turn.begins_anew &&
        session->owners.judge(turn.owner, turn.sequence, turn.request) == owner_table::order::ahead)
      session->opens.note_other_node(c.node.now());
  }
  // A concurrent request may have advanced the owner, and the partition then answers the repeat.
  if (turn.is_repeat && known.request == turn.request) {
    repeat_reply(c, known);
    co_return true;
  }
  c.place = turn;
  if (turn.begins_anew && known.pending) co_await drop_unconfirmed(c, *known.pending);
  co_return false;
}

void end_owner_turn(compound& c, std::uint32_t code, Error outcome, std::string_view result) {
  const auto turn = std::exchange(c.place, std::nullopt);
  if (!turn || turn->is_repeat || !advances_sequence(outcome)) return;
  const auto session = c.session->lock();
  auto& owners = session->owners;
  if (turn->owner == 0) {
    owners.has_gaps = true;
    return;
  }
  const auto is = owners.judge(turn->owner, turn->sequence, turn->request);
  // A copy of the request may have ended first, and the client has gone on.
  if (is == owner_table::order::repeated ||
      (is == owner_table::order::behind && !turn->begins_anew))
    return;
  const auto& file = c.file();
  const auto made = outcome == OK && file.state ? file.state->number() : 0;
  if (turn->lock_owner != 0) note_lock_sequence(owners, *turn, outcome == OK);
  if (const auto name = state_name(file, made); name != 0)
    owners.note_state(name, turn->lock_owner != 0 ? turn->lock_owner : turn->owner);
  auto& known = owners.use(turn->owner);
  known.sequence = turn->sequence;
  known.request = turn->request;
  known.argument_bytes = turn->bytes_left - c.in.left();
  known.status = outcome;
  known.result = result;
  known.inode = file.number;
  owners.forget_state(
      std::exchange(known.closed_state, code == op::close && outcome == OK ? turn->state : 0));
  if (!turn->begins_anew && (code != op::open_confirm || outcome != OK)) return;
  known.is_confirmed = outcome == OK && !turn->awaits_confirmation;
  known.pending.reset();
  if (turn->awaits_confirmation) known.pending = {file.in->id, file.number, made};
}

void forget_lock_owner(compound& c, std::string_view owner) {
  c.session->lock()->owners.forget(owner_name(true, owner));
}

}  // namespace dunlin::nfs
