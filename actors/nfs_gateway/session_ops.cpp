// Client ids, sessions, slots and leases.
#include "actors/nfs_gateway/operations.hpp"
#include "actors/nfs_gateway/tenancy.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::nfs {

namespace {

constexpr std::uint32_t message_bytes_min = 128, message_bytes_max = io_bytes_max + 8192;
constexpr std::uint32_t cached_bytes_max = 8192;
constexpr std::size_t renewals_per_command = 256;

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

/// The server makes no callbacks, so it needs neither their program nor their credentials.
void skip_callback_parameters(rpc::reader& in) {
  in.u32();
  for (auto left = in.u32(); left > 0; --left) {
    const auto flavor = in.u32();
    if (flavor == auth_none) continue;
    require(flavor == auth_sys || flavor == rpcsec_gss, ERR_BADXDR);
    in.u32();
    in.opaque();
    if (flavor == rpcsec_gss) {
      in.opaque();
    } else {
      in.u64();
      in.fixed(std::size_t{4} * in.u32());
    }
  }
}

task<SessionReply> change_sessions(compound& c, const SessionCommand& command) {
  auto reply = co_await call(c.cluster, command);
  require(reply.error() == OK, reply.error());
  co_return reply;
}

task<SessionReply> send_exchange(compound& c, SessionCommand& command) {
  auto& wish = *command.mutable_exchange()->mutable_client();
  wish.set_principal(c.principal);
  try {
    auto reply = co_await call(c.cluster, command);
    co_return reply;
  } catch (const unanswered& silence) {
    if (silence.code != ec::unsupported) throw;
  }
  wish.clear_principal();  // the root partition is not upgraded yet
  auto reply = co_await call(c.cluster, command);
  co_return reply;
}

session_table::entry find_own(compound& c, const SessionId& id) {
  auto session = c.node.shared->sessions.find(id);
  return session && session->lock()->account == c.account() ? session : nullptr;
}

session_table::entry keep_session(compound& c, const Session& record, milliseconds now) {
  return c.node.shared->sessions.put(record, now, c.request.connection, c.account());
}

/// The partition keeps a lease a third longer than promised, so a newer renewal is not urgent.
bool needs_adoption(const compound& c, const served_session& session, milliseconds now) {
  return session.connection < c.request.connection ||
         now - session.renewed_at > c.node.options.lease / 3;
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
  auto& slot = session.slots[c.slot];
  const std::pair sender(c.credential.uid(), c.security);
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

/// Makes this node the responsible one, and renews the lease (B12).
task<session_table::entry> adopt(compound& c, const SessionId& id, milliseconds now) {
  if (!find_own(c, id)) {
    // A made-up id costs no log entry.
    co_await require_own_client(c, id.client(), ERR_BADSESSION);
    DUNLIN_REACHED("nfs.session_adopted");
  }
  SessionCommand command;
  *command.mutable_adopt() = served_here(c, id);
  const auto reply = co_await call(c.cluster, command);
  if (reply.error() != OK) c.node.shared->sessions.erase(id);
  require(reply.error() == OK, reply.error());
  co_return keep_session(c, reply.session(), now);
}

}  // namespace

Session served_here(const compound& c, const SessionId& id) {
  Session session;
  *session.mutable_id() = id;
  session.set_node(c.node.options.node);
  session.set_incarnation(c.node.options.incarnation);
  return session;
}

task<session_table::entry> renewed_session(compound& c, const SessionId& id) {
  const auto now = c.node.now();
  auto session = find_own(c, id);
  const bool is_current = session && !needs_adoption(c, *session->lock(), now);
  if (!is_current) session = co_await adopt(c, id, now);
  co_return session;
}

task<SessionReply> register_client(compound& c, SessionCommand& command) {
  const auto exports = co_await list_volumes(c);
  require(!exports.empty(), ERR_ACCESS);
  auto& wish = *command.mutable_exchange()->mutable_client();
  wish.set_uid(c.credential.uid());
  // The machines of two tenants may have the same name.
  require(!accounts::is_tenants(wish.owner()), ERR_INVAL);
  wish.set_owner(accounts::qualified(c.account(), wish.owner()));
  wish.set_address(c.request.peer);
  wish.set_lease_ms(c.node.options.lease.count());
  auto reply = co_await send_exchange(c, command);
  if (!reply.namesake().empty())
    c.summary.shared_name = {wish.owner(), reply.namesake(), reply.error() != OK};
  co_return reply;
}

task<void> ops::exchange_id(compound& c) {
  constexpr std::uint32_t known_flags = 0x4007'0107, update = 1U << 30U;
  constexpr std::uint32_t without_pnfs = 1U << 16U, confirmed = 1U << 31U;
  SessionCommand command;
  auto& wish = *command.mutable_exchange()->mutable_client();
  wish.set_verifier(std::string(c.in.fixed(8)));
  wish.set_owner(c.in.text(owner_bytes_max));
  const auto flags = c.in.u32(), protection = c.in.u32(2);
  // Linux tries again without state protection.
  require(protection == 0, protection == 1 ? ERR_INVAL : ERR_ENCR_ALG_UNSUPP);
  if (c.in.flag()) {  // the domain, name and date of the implementation
    c.in.opaque();
    c.in.opaque();
    c.in.fixed(12);
  }
  require((flags & ~known_flags) == 0 && !wish.owner().empty(), ERR_INVAL);
  const auto& server = c.node.options;
  wish.set_id(server.random->next());
  command.mutable_exchange()->set_update((flags & update) != 0);
  const auto reply = co_await register_client(c, command);
  require(reply.error() == OK, reply.error());
  const auto& known = reply.clients(0);
  c.out.u64(known.id()).u32(known.sequence() + 1);
  c.out.u32(without_pnfs | (known.confirmed() ? confirmed : 0)).u32(protection);
  // A client must not share one session between the addresses of two tenants.
  const auto identity = accounts::qualified(c.account(), server.cluster);
  c.out.u64(0).opaque(identity).opaque(identity).u32(0);
}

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
  skip_callback_parameters(c.in);
  require((flags & ~known_flags) == 0 && fore.slots() > 0 && fore.operations() > 0, ERR_INVAL);
  require(std::min(fore.request_bytes(), fore.reply_bytes()) >= message_bytes_min, ERR_TOOSMALL);
  *wish.mutable_session() = served_here(c, id);
  *wish.mutable_session()->mutable_channel() = fore;
  co_await require_own_client(c, id.client(), ERR_STALE_CLIENTID, ERR_CLID_INUSE);
  const auto now = c.node.now();
  const auto reply = co_await change_sessions(c, command);
  const auto& made = reply.session();
  if (made.id().number() == id.number())
    keep_session(c, made, now)->lock()->was_created_here = true;
  for (const auto& former : reply.replaced())
    c.node.shared->sessions.erase(former);
  write_session_id(c.out, made.id()).u32(wish.sequence()).u32(0);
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
    session = co_await adopt(c, id, now);
    require(session->lock()->record.adoptions() > 0, ERR_SEQ_MISORDERED);
  }
  const auto held = session->lock();
  take_slot(c, *held, number);
  held->use(now);
  c.session = session;
  c.client = id.client();
  const auto highest = held->slots.size() - 1;
  write_session_id(c.out, id).u32(number).u32(c.slot).u32(highest).u32(highest).u32(0);
}

task<void> ops::bind_conn_to_session(compound& c) {
  constexpr std::uint32_t fore = 1, fore_or_both = 3;
  const auto id = read_session_id(c.in);
  const auto direction = c.in.u32();
  c.in.flag();  // RDMA
  co_await require_own_client(c, id.client(), ERR_BADSESSION, ERR_WRONG_CRED);
  co_await adopt(c, id, c.node.now());
  require(direction == fore || direction == fore_or_both, ERR_INVAL);
  write_session_id(c.out, id).u32(fore).flag(false);
}

task<void> ops::backchannel_ctl(compound& c) { co_return skip_callback_parameters(c.in); }

/// The RFC prescribes this error for a client without SSV protection, which none has here.
task<void> ops::set_ssv(compound&) { throw refusal{ERR_INVAL}; }

task<void> ops::reclaim_complete(compound& c) {
  if (c.in.flag()) {  // for one file system, which matters only after a migration
    c.file();
    co_return;
  }
  SessionCommand command;
  command.set_reclaim_complete(c.session->lock()->record.id().client());
  co_await change_sessions(c, command);
  c.session->lock()->has_reclaimed = true;
}

task<void> ops::destroy_session(compound& c) {
  SessionCommand command;
  const auto& id = *command.mutable_destroy_session() = read_session_id(c.in);
  require(c.position + 1 == c.operations || c.node.shared->sessions.find(id) != c.session,
          ERR_NOT_ONLY_OP);
  co_await require_own_client(c, id.client(), ERR_BADSESSION, ERR_WRONG_CRED);
  co_await change_sessions(c, command);
  c.node.shared->sessions.erase(id);
}

task<void> ops::destroy_clientid(compound& c) {
  SessionCommand command;
  command.set_destroy_client(c.in.u64());
  co_await require_own_client(c, command.destroy_client(), ERR_STALE_CLIENTID, ERR_WRONG_CRED);
  co_await change_sessions(c, command);
}

task<void> renew_leases(gateway& node, cluster_client& cluster) {
  const auto now = node.now();
  const auto due = node.shared->sessions.sweep(now - 2 * node.options.lease);
  node.options.counts
      ->gauge("dunlin_nfs_sessions", "NFS sessions that this node has served lately.")
      .set(static_cast<double>(node.shared->sessions.size()));
  try {
    for (std::size_t first = 0; first < due.size(); first += renewals_per_command) {
      const auto end = std::min(first + renewals_per_command, due.size());
      SessionCommand command;
      for (auto i = first; i < end; ++i)
        *command.mutable_renew()->add_sessions() = due[i]->lock()->record.id();
      const auto reply = co_await call(cluster, command);
      for (auto i = first; i < end; ++i) {
        const auto session = due[i]->lock();
        session->renewed_at = std::max(session->renewed_at, now);
      }
      for (const auto position : reply.gone())
        node.shared->sessions.erase(command.renew().sessions().at(static_cast<int>(position)));
    }
  } catch (const unanswered&) {
    // The sessions stay due. A request renews its own if that becomes urgent.
  }
}

}  // namespace dunlin::nfs
