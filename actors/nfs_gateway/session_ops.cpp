// Sessions, their slots and their connections.
#include "actors/nfs_gateway/operations.hpp"
#include "actors/nfs_gateway/owners.hpp"
#include "actors/nfs_gateway/tenancy.hpp"

namespace dunlin::nfs {

namespace {

constexpr std::uint32_t message_bytes_min = 128, message_bytes_max = io_bytes_max + 8192;
constexpr std::uint32_t cached_bytes_max = 8192;
/// A callback with the longest credential and lock owner fits into this.
constexpr std::uint32_t callback_bytes = 2048;

SessionId read_session_id(rpc::reader& in) {
  SessionId id;
  id.set_client(in.u64());
  id.set_number(in.u64());
  return id;
}

rpc::writer& write_session_id(rpc::writer& out, const SessionId& id) {
  return out.u64(id.client()).u64(id.number());
}

Channel read_channel(rpc::reader& in) {
  Channel granted;
  in.u32();  // header padding
  granted.set_request_bytes(std::min(in.u32(), message_bytes_max));
  granted.set_reply_bytes(std::min(in.u32(), message_bytes_max));
  granted.set_cached_bytes(std::min(in.u32(), cached_bytes_max));
  granted.set_operations(std::min(in.u32(), operations_max));
  granted.set_slots(std::min(in.u32(), slots_max));
  if (in.flag()) in.u32();  // for RDMA
  return granted;
}

void write_channel(rpc::writer& out, const Channel& granted) {
  out.u32(0).u32(granted.request_bytes()).u32(granted.reply_bytes()).u32(granted.cached_bytes());
  out.u32(granted.operations()).u32(granted.slots()).u32(0);
}

/// The credential stays empty if the client takes only RPCSEC_GSS.
BackChannel read_callback_parameters(rpc::reader& in) {
  constexpr std::uint32_t machine_name_bytes_max = 255, callback_groups_max = 16;
  BackChannel back;
  back.set_program(in.u32());
  const auto flavors = in.u32();
  if (flavors == 0) back.set_credential(rpc::writer().u32(auth_none).opaque("").bytes);
  for (auto left = flavors; left > 0; --left) {
    const auto flavor = in.u32();
    require(flavor == auth_none || flavor == auth_sys || flavor == rpcsec_gss, ERR_BADXDR);
    auto body = in;
    if (flavor == auth_sys) {
      in.u32();
      in.opaque(machine_name_bytes_max);
      in.u64();
      in.fixed(std::size_t{4} * in.u32(callback_groups_max));
    } else if (flavor == rpcsec_gss) {
      in.u32();
      in.opaque();
      in.opaque();
    }
    if (flavor != rpcsec_gss && back.credential().empty())
      back.set_credential(
          rpc::writer().u32(flavor).opaque(body.fixed(body.left() - in.left())).bytes);
  }
  return back;
}

void name_connection(const compound& c, BackChannel& back) {
  back.set_node(c.node.options.node);
  back.set_secure(c.request.secure);
  back.set_peer(c.request.peer);
}

SessionCommand binding_of(const compound& c, const SessionId& id) {
  SessionCommand command;
  *command.mutable_bind() = served_here(c, id);
  name_connection(c, *command.mutable_bind()->mutable_back());
  return command;
}

/// Returns false if the session can have no back channel.
task<bool> take_back_channel(compound& c, SessionId id) {
  if (c.request.back.expired()) co_return false;
  const auto command = binding_of(c, id);
  const auto now = c.node.now();
  const auto reply = co_await call(c.cluster, command);
  if (reply.error() != OK || !reply.session().has_back()) co_return false;
  bind_back_channel(c, keep_session(c, reply, now), false);
  co_return true;
}

/// A client does not notice that its connection has moved, so its back channel must follow by
/// itself. Returns whether the root partition still names another node for it.
bool follow_moved_channel(compound& c, const session_table::entry& session) {
  auto is_new = false, is_elsewhere = false;
  {
    const auto held = session->lock();
    const auto& back = held->record.back();
    if (back.peer() != c.request.peer || back.node().empty() || c.request.back.expired() ||
        (back.secure() && !c.request.secure))
      return false;
    is_new = held->back.binding == 0 || held->back.bound_connection < c.request.connection;
    is_elsewhere = back.node() != c.node.options.node;
  }
  if (is_new) bind_back_channel(c, session, false);
  return is_elsewhere;
}

/// Checks a SEQUENCE against its slot. Returns whether it leaves a gap that no move explains yet.
bool has_unexplained_gap(const compound& c, const served_session& session, std::uint32_t number) {
  require(c.slot < session.slots.size(), ERR_BADSLOT);
  require(c.request.record.size() <= session.record.channel().request_bytes(), ERR_REQ_TOO_BIG);
  require(c.operations <= session.record.channel().operations(), ERR_TOO_MANY_OPS);
  return session.judge(c.slot, number) == served_session::order::ahead &&
         session.record.adoptions() == 0;
}

void take_slot(compound& c, served_session& session, std::uint32_t number) {
  using order = served_session::order;
  const auto is = session.judge(c.slot, number);
  require(is != order::behind, ERR_SEQ_MISORDERED);
  if (is == order::ahead) session.opens.note_other_node(c.node.now());
  auto& slot = session.slots[c.slot];
  const std::pair sender(user_tag(c), c.security);
  require(is != order::repeated || slot.user_and_security == sender, ERR_SEQ_FALSE_RETRY);
  if (is != order::repeated) slot.reply.clear();
  slot.user_and_security = sender;
  slot.sequence = number;
  c.replay = slot.reply;
  c.is_repeated = is == order::repeated;
  c.stamp.set_session(session.record.tick());
  c.stamp.set_slot(session.record.index() * slots_max + c.slot);
  c.stamp.set_sequence(number);
}

}  // namespace

task<void> ops::create_session(compound& c) {
  constexpr std::uint32_t known_flags = 7;
  SessionId id;
  id.set_client(c.in.u64());
  id.set_number(c.node.options.random->next());
  SessionCommand command;
  auto& wish = *command.mutable_create();
  wish.set_sequence(c.in.u32());
  wish.set_uid(c.credential.uid());
  const auto flags = c.in.u32();
  const auto fore = read_channel(c.in), back = read_channel(c.in);
  auto callbacks = read_callback_parameters(c.in);
  require((flags & ~known_flags) == 0 && fore.slots() > 0 && fore.operations() > 0, ERR_INVAL);
  require(std::min({fore.request_bytes(), fore.reply_bytes(), back.request_bytes(),
                    back.reply_bytes()}) >= message_bytes_min,
          ERR_TOOSMALL);
  *wish.mutable_session() = served_here(c, id);
  *wish.mutable_session()->mutable_channel() = fore;
  callbacks.set_minor(c.minor);
  if ((flags & with_back_channel) != 0) name_connection(c, callbacks);
  if (!callbacks.credential().empty() && !c.request.back.expired() && back.slots() > 0 &&
      back.operations() >= 2 && back.request_bytes() >= callback_bytes)
    *wish.mutable_session()->mutable_back() = callbacks;
  co_await require_own_client(c, id.client(), ERR_STALE_CLIENTID, ERR_CLID_INUSE);
  const auto now = c.node.now();
  const auto reply = co_await call(c.cluster, command);
  require(reply.error() == OK, reply.error());
  const auto& made = reply.session();
  const auto calls_back = !made.back().node().empty();
  if (made.id().number() == id.number()) {
    const auto session = keep_session(c, reply, now);
    session->lock()->was_created_here = true;
    if (calls_back) bind_back_channel(c, session, true);
  }
  for (const auto& former : reply.replaced())
    c.node.shared->sessions.erase(former);
  write_session_id(c.out, made.id()).u32(wish.sequence()).u32(calls_back ? with_back_channel : 0);
  write_channel(c.out, made.channel());
  write_channel(c.out, back);
}

task<void> ops::sequence(compound& c) {
  const auto id = read_session_id(c.in);
  const auto number = c.in.u32();
  c.slot = c.in.u32();
  c.in.u32();  // the highest slot in use
  c.wants_cached = c.in.flag();
  const auto now = c.node.now();
  auto session = co_await renewed_session(c, id);
  // A gap is in order if another node may have served the requests in between.
  const auto has_gap = has_unexplained_gap(c, *session->lock(), number);
  if (has_gap) {
    session = co_await adopt(c, id);
    require(session->lock()->record.adoptions() > 0, ERR_SEQ_MISORDERED);
  }
  if (follow_moved_channel(c, session)) {
    const auto command = binding_of(c, id);
    const auto reply = co_await call(c.cluster, command);
    require(reply.error() == OK, reply.error());
    session = keep_session(c, reply, now);
  }
  const auto held = session->lock();
  take_slot(c, *held, number);
  held->use(now);
  c.session = session;
  c.client = id.client();
  const auto highest = held->slots.size() - 1;
  auto flags =
      held->back.status(held->record.back(), c.node.options.node, c.request.connection, now);
  if (held->has_revoked) flags |= status_flag::delegation_revoked;
  write_session_id(c.out, id).u32(number).u32(c.slot).u32(highest).u32(highest).u32(flags);
}

task<void> ops::bind_conn_to_session(compound& c) {
  const auto id = read_session_id(c.in);
  const auto wanted = c.in.u32();
  c.in.flag();  // RDMA
  co_await require_own_client(c, id.client(), ERR_BADSESSION, ERR_WRONG_CRED);
  const auto allows_fore = wanted == fore_channel || wanted == both_channels;
  const auto needs_back = wanted == back_channel_only || wanted == back_or_both;
  auto is_back = false;
  if (needs_back || wanted == both_channels) is_back = co_await take_back_channel(c, id);
  if (!is_back) {
    const auto session = co_await adopt(c, id);
    require(allows_fore, ERR_INVAL);
    session->lock()->back.introduce(c.request.connection);
  }
  const auto granted = !is_back                      ? fore_channel
                       : wanted == back_channel_only ? back_channel_only
                                                     : both_channels;
  write_session_id(c.out, id).u32(granted).flag(false);
}

task<void> ops::backchannel_ctl(compound& c) {
  const auto back = read_callback_parameters(c.in);
  require(!back.credential().empty(), ERR_NOENT);  // the server has no context for callbacks
  const auto record = c.session->lock()->record;
  if (!record.has_back()) co_return;
  SessionCommand command;
  *command.mutable_bind() = served_here(c, record.id());
  *command.mutable_bind()->mutable_back() = back;
  const auto now = c.node.now();
  const auto reply = co_await call(c.cluster, command);
  require(reply.error() == OK, reply.error());
  keep_session(c, reply, now);
}

/// The RFC prescribes this error for a client without SSV protection, which none has here.
task<void> ops::set_ssv(compound&) { throw refusal{ERR_INVAL}; }

task<void> ops::destroy_session(compound& c) {
  SessionCommand command;
  const auto& id = *command.mutable_destroy_session() = read_session_id(c.in);
  require(c.position + 1 == c.operations || c.node.shared->sessions.find(id) != c.session,
          ERR_NOT_ONLY_OP);
  co_await require_own_client(c, id.client(), ERR_BADSESSION, ERR_WRONG_CRED);
  const auto reply = co_await call(c.cluster, command);
  require(reply.error() == OK, reply.error());
  c.node.shared->sessions.erase(id);
}

}  // namespace dunlin::nfs
