#include "actors/nfs_gateway/tenancy.hpp"

#include "actors/nfs_gateway/owners.hpp"
#include "actors/nfs_gateway/source_ports.hpp"

namespace dunlin::nfs {

/// These only tie the other operations of a compound together.
static constexpr std::uint32_t unrecorded_operations[]{op::sequence, op::putfh, op::getfh,
                                                       op::savefh, op::restorefh};
static constexpr std::uint32_t writing_operations[]{
    op::write, op::create, op::link,     op::remove,     op::rename,   op::setattr,
    op::copy,  op::clone,  op::allocate, op::deallocate, op::setxattr, op::removexattr};

/// ERR_DELAY only tells the client to wait, often for another client.
static bucket_traffic::fault fault_in(Error outcome) {
  if (outcome == OK || outcome == ERR_DELAY) return bucket_traffic::fault::none;
  const auto is_own = outcome == ERR_IO || outcome == ERR_NOSPC || outcome == ERR_SERVERFAULT;
  return is_own ? bucket_traffic::fault::server : bucket_traffic::fault::client;
}

task<void> enter_tenant(compound& c) {
  auto* board = c.node.options.tenants.get();
  auto finding = tenants::find_tenant(c.cluster, board, std::string(c.account()));
  const auto found = co_await finding;
  if (!found) throw unanswered{found.error()};
  require(tenants::is_active(*found), ERR_ACCESS);
  if (!c.principal.empty()) co_await map_principal(c, c.principal);
  c.tenant = *found;
  if (!board || !board->is_in_use()) co_return;
  coro::async<bool> waiting([&](auto done) {
    c.turn = std::make_unique<tenants::turn>(*board, c.tenant, tenants::traffic::nfs,
                                             c.node.from_outside([done] { done(true); }));
    if (c.turn->verdict() == tenants::admission::runs) done(true);
  });
  co_await waiting;
}

task<void> require_space(compound& c) {
  auto asking = tenants::is_out_of_space(c.cluster, c.node.options.tenants.get(), c.tenant);
  const auto is_full = co_await asking;
  if (!is_full) throw unanswered{is_full.error()};
  require(!*is_full, ERR_DQUOT);
}

task<void> require_own_client(compound& c, std::uint64_t client, Error missing, Error foreign) {
  SessionQuery query;
  query.set_find(client);
  const auto found = co_await call(c.cluster, query);
  require(!found.clients().empty() && accounts::of(found.clients(0).owner()) == c.account(),
          missing);
  const auto may_act = co_await may_act_for(c, found.clients(0).address());
  require(may_act, missing);
  const auto& principal = found.clients(0).principal();
  require(foreign == OK || principal.empty() || principal == c.principal, foreign);
}

void note_call(compound& c, std::uint32_t code, std::string_view name, Error outcome,
               std::size_t result) {
  if (!c.current || !c.current->in || std::ranges::count(unrecorded_operations, code) > 0) return;
  const auto& in = *c.current->in;
  std::uint64_t bytes_in = 0, bytes_out = 0;
  if (outcome == OK && (code == op::write || code == op::read)) {
    rpc::reader said(std::string_view(c.out.bytes).substr(result));
    if (code == op::read) said.flag();  // whether the file ends
    (code == op::read ? bytes_out : bytes_in) = said.u32();
  }
  if (const auto& traffic = c.node.options.traffic)
    traffic->add(in.name, bucket_traffic::protocol::nfs, fault_in(outcome), bytes_in, bytes_out);
  if (c.turn && outcome == OK)
    c.calls.push_back({in.account, in.name, in.is_priced_by_calls, "nfs", name,
                       std::ranges::count(writing_operations, code) > 0, 1, bytes_in, bytes_out});
}

milliseconds record_calls(compound& c) {
  std::uint64_t bytes = 0;
  for (auto& one : c.calls) {
    // A repeated request runs again if its reply was too long to be kept. Its data are sent again.
    if (c.is_repeated) one.count = 0;
    c.node.options.tenants->usage.add(c.node.options.clock->now_ms(), one);
    bytes += one.bytes_in + one.bytes_out;
  }
  return c.turn ? c.turn->pace(bytes) : milliseconds();
}

}  // namespace dunlin::nfs
