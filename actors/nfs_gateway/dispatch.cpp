// From an RPC call to the operations of its compound, and back to a reply.
#include "actors/nfs_gateway/operations.hpp"

#include <algorithm>

namespace dunlin::nfs {

using namespace std::chrono_literals;

namespace {

/// Linux backs off for seconds after NFS4ERR_DELAY, so the node waits out elections itself.
constexpr milliseconds operation_patience = 20s, retry_pause_min = 10ms, retry_pause_max = 500ms;
/// Pages that are missing or damaged in so many attempts are reported as an I/O error.
constexpr int unreadable_attempts_max = 4;
constexpr std::uint32_t auth_bytes_max = 400, groups_max = 16, tag_bytes_max = 1024;
constexpr std::size_t usual_reply_bytes = 400;

enum accept_status : std::uint32_t {
  executed,
  program_unavailable,
  version_mismatch,
  procedure_unavailable,
  garbage_arguments
};

struct operation {
  std::uint32_t code;
  const char* name;
  task<void> (*run)(compound&);
  bool needs_session = true;
};

constexpr operation operation_table[]{
    {op::sequence, "SEQUENCE", ops::sequence, false},
    {op::putfh, "PUTFH", ops::putfh},
    {op::access, "ACCESS", ops::access},
    {op::backchannel_ctl, "BACKCHANNEL_CTL", ops::backchannel_ctl},
    {op::bind_conn_to_session, "BIND_CONN_TO_SESSION", ops::bind_conn_to_session, false},
    {op::close, "CLOSE", ops::close},
    {op::commit, "COMMIT", ops::commit},
    {op::create, "CREATE", ops::create},
    {op::create_session, "CREATE_SESSION", ops::create_session, false},
    {op::destroy_clientid, "DESTROY_CLIENTID", ops::destroy_clientid, false},
    {op::destroy_session, "DESTROY_SESSION", ops::destroy_session, false},
    {op::exchange_id, "EXCHANGE_ID", ops::exchange_id, false},
    {op::free_stateid, "FREE_STATEID", ops::free_stateid},
    {op::getattr, "GETATTR", ops::getattr},
    {op::getfh, "GETFH", ops::getfh},
    {op::link, "LINK", ops::link},
    {op::lock, "LOCK", ops::lock},
    {op::lockt, "LOCKT", ops::lockt},
    {op::locku, "LOCKU", ops::locku},
    {op::lookup, "LOOKUP", ops::lookup},
    {op::lookupp, "LOOKUPP", ops::lookupp},
    {op::nverify, "NVERIFY", ops::nverify},
    {op::open, "OPEN", ops::open},
    {op::open_downgrade, "OPEN_DOWNGRADE", ops::open_downgrade},
    {op::putrootfh, "PUTROOTFH", ops::putrootfh},
    {op::read, "READ", ops::read},
    {op::readdir, "READDIR", ops::readdir},
    {op::readlink, "READLINK", ops::readlink},
    {op::reclaim_complete, "RECLAIM_COMPLETE", ops::reclaim_complete},
    {op::remove, "REMOVE", ops::remove},
    {op::rename, "RENAME", ops::rename},
    {op::restorefh, "RESTOREFH", ops::restorefh},
    {op::savefh, "SAVEFH", ops::savefh},
    {op::secinfo, "SECINFO", ops::secinfo},
    {op::secinfo_no_name, "SECINFO_NO_NAME", ops::secinfo_no_name},
    {op::set_ssv, "SET_SSV", ops::set_ssv},
    {op::setattr, "SETATTR", ops::setattr},
    {op::test_stateid, "TEST_STATEID", ops::test_stateid},
    {op::verify, "VERIFY", ops::verify},
    {op::write, "WRITE", ops::write},
    {op::putpubfh, "PUTPUBFH", ops::putrootfh},
};

const operation& operation_with(std::uint32_t code) {
  static constexpr operation other{op::illegal, "other", nullptr};
  const auto* found = std::ranges::find(operation_table, code, &operation::code);
  return found == std::end(operation_table) ? other : *found;
}

void count(gateway& node, const operation& what, Error outcome) {
  auto& known = node.operation_counts[{what.code, outcome}];
  if (!known)
    known = &node.options.counts->counter(
        "dunlin_nfs_operations_total", "NFS operations, by name and status.",
        {{"operation", what.name}, {"status", Error_Name(outcome)}});
  known->add();
}

Error judge_position(const compound& c, const operation& what) {
  if (what.code == op::sequence) return c.position == 0 ? OK : ERR_SEQUENCE_POS;
  if (!c.session && what.needs_session) return ERR_OP_NOT_IN_SESSION;
  if ((!c.session || what.code == op::bind_conn_to_session) && c.operations > 1)
    return ERR_NOT_ONLY_OP;
  return what.run ? OK : ERR_NOTSUPP;
}

Error judge_reply_size(const compound& c) {
  if (!c.session) return OK;
  const auto& limits = c.session->record.channel();
  const auto bytes = c.out.bytes.size() + (c.tail ? c.tail->size() : 0);
  if (bytes > limits.reply_bytes()) return ERR_REP_TOO_BIG;
  return c.wants_cached && bytes > limits.cached_bytes() ? ERR_REP_TOO_BIG_TO_CACHE : OK;
}

/// Throws `unanswered` when the cluster has been silent for too long.
task<Error> run_patiently(compound& c, const operation& what) {
  const auto arguments = c.in;
  const auto written = c.out.bytes.size();
  const auto deadline = c.node.now() + operation_patience;
  int unreadable = 0;
  for (auto pause = retry_pause_min;; pause = std::min(2 * pause, retry_pause_max)) {
    try {
      co_await what.run(c);
      co_return judge_reply_size(c);
    } catch (const refusal& why) {
      co_return why.code;
    } catch (const rpc::bad_xdr&) {
      co_return ERR_BADXDR;
    } catch (const unanswered& silence) {
      if (c.session) c.session->committed_at.clear();
      // Any other operation waits for room, because an earlier attempt may have succeeded.
      if (silence.why == ec::disk_full && what.code == op::write) co_return ERR_NOSPC;
      if (silence.why == ec::damaged || silence.why == ec::not_found) ++unreadable;
      if (unreadable == unreadable_attempts_max) co_return ERR_IO;
      if (c.node.now() > deadline) throw;
    }
    // A cached map may have named pages that are gone.
    if (c.session) c.session->informed_at = c.node.now();
    c.in = arguments;
    c.out.bytes.resize(written);
    auto pausing = c.node.sleep(pause);
    co_await pausing;
  }
}

task<Error> run_operation(compound& c) {
  auto outcome = c.in.left() < 4 ? ERR_BADXDR : ERR_OP_ILLEGAL;
  const auto code = outcome == ERR_BADXDR ? 0 : c.in.u32();
  const auto is_legal = code >= op::access && code <= op::reclaim_complete;
  const auto& what = operation_with(code);
  const auto start = c.out.u32(is_legal ? code : op::illegal).bytes.size();
  c.out.u32(OK);
  if (code != op::sequence && code != op::putfh) c.summary.operations.append(" ").append(what.name);
  if (is_legal) outcome = judge_position(c, what);
  if (outcome == OK) outcome = co_await run_patiently(c, what);
  count(c.node, what, outcome);
  if (outcome == OK) co_return OK;
  c.summary.status = outcome;
  c.tail = nullptr;
  c.out.bytes.resize(start);
  c.out.u32(outcome).fixed(c.error_value);
  if (code == op::setattr) write_bitmap(c.out, {});
  co_return outcome;
}

task<void> run_compound(compound& c) {
  const auto tag = c.in.opaque(tag_bytes_max);
  auto outcome = c.in.u32() == minor_version ? OK : ERR_MINOR_VERS_MISMATCH;
  c.operations = c.in.u32();
  const auto start = c.out.u32(executed).bytes.size();
  const auto results = c.out.u32(OK).opaque(tag).u32(0).bytes.size();
  for (; outcome == OK && c.position < c.operations && c.replay.empty(); ++c.position)
    outcome = co_await run_operation(c);
  c.out.set_u32(start, outcome);
  c.out.set_u32(results - 4, c.position);
  if (!c.replay.empty())
    c.out.bytes.replace(start, std::string::npos, c.replay);
  else if (c.session && !c.tail && c.out.bytes.size() <= c.session->record.channel().cached_bytes())
    c.node.sessions.keep_reply(c.session->slots[c.slot], c.sequence,
                               std::string_view(c.out.bytes).substr(start));
}

bool read_credential(rpc::reader& call, Caller& who) try {
  const auto flavor = call.u32(auth_sys);
  rpc::reader in(call.opaque(auth_bytes_max));
  call.u32();  // the verifier of these flavors proves nothing
  call.opaque(auth_bytes_max);
  who.set_uid(nobody);
  who.set_gid(nobody);
  if (flavor == auth_none) return true;
  in.u32();
  in.opaque();  // the machine's name
  who.set_uid(in.u32());
  who.set_gid(in.u32());
  for (auto left = in.u32(groups_max); left > 0; --left)
    who.add_groups(in.u32());
  return true;
} catch (const rpc::bad_xdr&) {
  return false;
}

/// Returns whether the call is a compound. Otherwise the reply is complete.
bool answer_rpc_header(compound& c) {
  constexpr std::uint32_t reply = 1, accepted = 0, denied = 1;
  constexpr std::uint32_t rpc_mismatch = 0, auth_error = 1, bad_credential = 1;
  const auto xid = c.in.u32();
  c.summary.xid = c.batching.request = c.batching.sent_by = xid;
  c.in.u32(0);
  const auto its_rpc = c.in.u32(), its_program = c.in.u32(), its_version = c.in.u32();
  const auto procedure = c.in.u32();
  c.out.u32(xid).u32(reply);
  if (its_rpc != rpc_version) {
    c.out.u32(denied).u32(rpc_mismatch).u32(rpc_version).u32(rpc_version);
    return false;
  }
  if (!read_credential(c.in, c.credential)) {
    c.out.u32(denied).u32(auth_error).u32(bad_credential);
    return false;
  }
  c.out.u32(accepted).u32(auth_none).opaque("");
  if (its_program != program)
    c.out.u32(program_unavailable);
  else if (its_version != version)
    c.out.u32(version_mismatch).u32(version).u32(version);
  else if (procedure != compound_procedure)
    c.out.u32(procedure == 0 ? executed : procedure_unavailable);
  else
    return true;
  return false;
}

}  // namespace

task<served> serve(gateway& node, cluster_client& cluster, const rpc::call& request) {
  compound c{node, cluster, request};
  c.out.bytes.reserve(usual_reply_bytes);
  ++node.open_requests;
  try {
    if (answer_rpc_header(c)) co_await run_compound(c);
  } catch (const rpc::bad_xdr&) {
    if (!c.out.bytes.empty()) c.out.u32(garbage_arguments);
  } catch (const unanswered&) {
    node.options.counts
        ->counter("dunlin_nfs_unanswered_total",
                  "NFS requests whose connection was closed because the cluster did not answer.")
        .add();
    c.out.bytes.clear();
    c.summary.status.reset();
  }
  --node.open_requests;
  c.summary.sent_by = c.batching.sent_by;
  if (c.current && c.current->in) {
    c.summary.bucket = c.current->in->name;
    c.summary.inode = c.current->number;
  }
  served done{{std::move(c.out.bytes), std::move(c.tail)}, std::move(c.summary)};
  co_return done;
}

std::size_t bytes_to_read(std::string_view record) try {
  rpc::reader in(record);
  in.fixed(24);  // from the xid to the procedure
  if (Caller who; !read_credential(in, who)) return 0;
  in.opaque();
  in.u32();
  if (in.u32() < 3 || in.u32() != op::sequence) return 0;
  in.fixed(32);
  if (in.u32() != op::putfh) return 0;
  in.opaque();
  if (in.u32() != op::read) return 0;
  in.fixed(24);  // the stateid and the offset
  return std::min(in.u32(), io_bytes_max);
} catch (const rpc::bad_xdr&) {
  return 0;
}

}  // namespace dunlin::nfs
