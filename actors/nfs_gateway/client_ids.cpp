// How an NFSv4.1 client gets its id, and gives it back.
#include "actors/nfs_gateway/operations.hpp"
#include "actors/nfs_gateway/source_ports.hpp"
#include "actors/nfs_gateway/tenancy.hpp"
#include "runtime/files/export_rules.hpp"

namespace dunlin::nfs {

task<SessionReply> register_client(compound& c, SessionCommand& command) {
  auto& wish = *command.mutable_exchange()->mutable_client();
  // The confirmation comes with this uid. The next call may map a principal to another one.
  wish.set_uid(c.credential.uid());
  co_await require_some_export(c);
  // The machines of two tenants may have the same name.
  require(!accounts::is_tenants(wish.owner()), ERR_INVAL);
  // A program without privileges must not take the name of its machine, and so end its locks.
  const auto* const mark = has_reserved_port(c.request.peer) ? "" : "high port ";
  wish.set_owner(accounts::qualified(c.account(), mark + wish.owner()));
  wish.set_address(c.request.peer);
  wish.set_lease_ms(c.node.options.lease.count());
  wish.set_principal(c.principal);
  auto reply = co_await call(c.cluster, command);
  if (!reply.namesake().empty())
    c.summary.shared_name = {wish.owner(), reply.namesake(), reply.error() != OK};
  co_return reply;
}

task<void> ops::exchange_id(compound& c) {
  constexpr std::uint32_t flags_of_4_1 = 0x4007'0103, fences = 4, update = 1U << 30U;
  const auto known_flags = flags_of_4_1 | (c.minor >= 2 ? fences : 0);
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
  wish.set_id(std::max<std::uint64_t>(server.random->next(), 1ULL << 32U));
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

task<void> ops::reclaim_complete(compound& c) {
  if (c.in.flag()) {  // for one file system, which matters only after a migration
    c.file();
    co_return;
  }
  const auto outcome = co_await complete_reclaim(c);
  require(outcome == OK, outcome);
}

task<void> ops::destroy_clientid(compound& c) {
  SessionCommand command;
  command.set_destroy_client(c.in.u64());
  co_await require_own_client(c, command.destroy_client(), ERR_STALE_CLIENTID, ERR_WRONG_CRED);
  const auto reply = co_await call(c.cluster, command);
  require(reply.error() == OK, reply.error());
}

}  // namespace dunlin::nfs
