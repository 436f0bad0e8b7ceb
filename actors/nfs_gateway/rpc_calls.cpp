// From an RPC call to its compound, and back to a reply.
#include "actors/nfs_gateway/gss.hpp"
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

namespace {

constexpr std::uint32_t groups_max = 16, bad_credential = 1;
constexpr std::uint32_t call_accepted = 0, call_denied = 1, rpc_mismatch = 0, auth_error = 1;
constexpr std::size_t usual_reply_bytes = 400, spare_reply_bytes_max = 8192;

enum accept_status : std::uint32_t {
  executed,
  program_unavailable,
  version_mismatch,
  procedure_unavailable,
  garbage_arguments
};

bool has_gss_credential(rpc::reader call) { return call.left() >= 4 && call.u32() == rpcsec_gss; }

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

/// Returns the verifier of the reply, or nothing if there must be no reply.
task<std::optional<std::string>> read_gss_credential(compound& c, gss_call& gss,
                                                     std::uint32_t procedure) {
  try {
    auto verifier = co_await gss.authenticate(c, procedure);
    co_return verifier;
  } catch (const rpc::bad_xdr&) {
    throw denied_call{bad_credential};
  }
}

bool lacks_settings(const gateway& node) {
  return node.options.has_settings && !node.options.has_settings();
}

task<void> await_settings(gateway& node) {
  constexpr milliseconds patience{20'000}, pause{50};
  for (const auto end = node.now() + patience; lacks_settings(node);) {
    if (node.now() >= end) throw unanswered{ec::unavailable};
    auto pausing = node.sleep(pause);
    co_await pausing;
  }
}

task<void> answer_call(compound& c) {
  const auto xid = c.in.u32();
  c.summary.xid = c.batching.request = c.batching.sent_by = xid;
  c.in.u32(0);
  const auto its_rpc = c.in.u32(), its_program = c.in.u32(), its_version = c.in.u32();
  const auto procedure = c.in.u32();
  c.out.u32(xid).u32(1);
  if (its_rpc != rpc_version) {
    c.out.u32(call_denied).u32(rpc_mismatch).u32(rpc_version).u32(rpc_version);
    co_return;
  }
  if (procedure == compound_procedure && lacks_settings(c.node)) co_await await_settings(c.node);
  gss_call gss;
  std::optional<std::string> verifier = "";
  if (has_gss_credential(c.in) && !c.node.options.keytab.empty())
    verifier = co_await read_gss_credential(c, gss, procedure);
  else if (!read_credential(c.in, c.credential))
    throw denied_call{bad_credential};
  if (!verifier) co_return c.out.bytes.clear();
  c.out.u32(call_accepted).u32(verifier->empty() ? auth_none : rpcsec_gss).opaque(*verifier);
  if (its_program != program) {
    c.out.u32(program_unavailable);
  } else if (its_version != version) {
    c.out.u32(version_mismatch).u32(version).u32(version);
  } else if (procedure > compound_procedure) {
    c.out.u32(procedure_unavailable);
  } else {
    const auto results = c.out.u32(executed).bytes.size();
    if (procedure == compound_procedure) {
      gss.open_arguments(c);
      co_await run_compound(c);
    }
    gss.protect_results(c, results);
  }
}

}  // namespace

task<served> serve(gateway& node, cluster_client& cluster, const rpc::call& request) {
  compound c{node, cluster, request};
  c.out.bytes.reserve(usual_reply_bytes);
  ++node.open_requests;
  try {
    co_await answer_call(c);
  } catch (const denied_call& denial) {
    c.out.u32(call_denied).u32(auth_error).u32(denial.why);
  } catch (const rpc::bad_xdr&) {
    if (!c.out.bytes.empty()) c.out.set_u32(c.out.bytes.size() - 4, garbage_arguments);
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
  // A failed operation may have left a large buffer, and the server counts only the reply's size.
  if (c.out.bytes.capacity() - c.out.bytes.size() > spare_reply_bytes_max)
    c.out.bytes.shrink_to_fit();
  served done{{std::move(c.out.bytes), std::move(c.tail), c.reply_room - request.reply_room},
              std::move(c.summary)};
  co_return done;
}

std::size_t bytes_to_read(std::string_view record) try {
  rpc::reader in(record);
  in.fixed(24);                                         // from the xid to the procedure
  if (has_gss_credential(in)) return io_bytes_max / 4;  // the arguments may be encrypted
  if (Caller who; !read_credential(in, who)) return 0;
  in.opaque();
  in.u32();
  for (auto left = in.u32(operations_max); left > 0; --left)
    switch (in.u32()) {
      case op::sequence: in.fixed(32); break;
      case op::putfh:
      case op::lookup: in.opaque(); break;
      case op::getattr: read_bitmap(in); break;
      case op::access: in.u32(); break;
      case op::putrootfh:
      case op::getfh:
      case op::savefh:
      case op::restorefh: break;
      case op::copy: return 2 * copied_bytes_max;
      case op::read:
        in.fixed(24);  // the stateid and the offset
        return std::min(in.u32(), io_bytes_max);
      default: return 0;
    }
  return 0;
} catch (const rpc::bad_xdr&) {
  return 0;
}

}  // namespace dunlin::nfs
