// Runs the operations of a compound.
#include "actors/nfs_gateway/auditing.hpp"
#include "actors/nfs_gateway/operations.hpp"
#include "actors/nfs_gateway/tenancy.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/files/keyring.hpp"

#include <algorithm>

namespace dunlin::nfs {

using namespace std::chrono_literals;

namespace {

/// Linux backs off for seconds after NFS4ERR_DELAY, so the node waits out elections itself.
constexpr milliseconds operation_patience = 20s, retry_pause_min = 10ms, retry_pause_max = 500ms;
/// Pages that are missing or damaged in so many attempts are reported as an I/O error.
constexpr int unreadable_attempts_max = 4;
constexpr std::uint32_t tag_bytes_max = 1024;
/// The last operation of each minor version.
constexpr std::uint32_t last_operations[]{op::release_lockowner, op::reclaim_complete,
                                          op::removexattr};

struct operation {
  std::uint32_t code;
  const char* name;
  task<void> (*run)(compound&);
  bool needs_session = true;
  bool only_in_minor_zero = false;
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
    {op::delegreturn, "DELEGRETURN", ops::delegreturn},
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
    {op::copy, "COPY", ops::copy},
    {op::clone, "CLONE", ops::clone},
    {op::allocate, "ALLOCATE", ops::allocate},
    {op::deallocate, "DEALLOCATE", ops::deallocate},
    {op::seek, "SEEK", ops::seek},
    {op::getxattr, "GETXATTR", ops::getxattr},
    {op::setxattr, "SETXATTR", ops::setxattr},
    {op::listxattrs, "LISTXATTRS", ops::listxattrs},
    {op::removexattr, "REMOVEXATTR", ops::removexattr},
    {op::setclientid, "SETCLIENTID", ops::setclientid, true, true},
    {op::setclientid_confirm, "SETCLIENTID_CONFIRM", ops::setclientid_confirm, true, true},
    {op::renew, "RENEW", ops::renew, true, true},
    {op::open_confirm, "OPEN_CONFIRM", ops::open_confirm, true, true},
    {op::release_lockowner, "RELEASE_LOCKOWNER", ops::release_lockowner, true, true},
};

bool stores_bytes(std::uint32_t code) {
  return code == op::write || code == op::copy || code == op::clone;
}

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
  if (c.position == operations_max) return ERR_RESOURCE;
  return what.run && (c.minor == 0 || !what.only_in_minor_zero) ? OK : ERR_NOTSUPP;
}

Error judge_reply_size(const compound& c) {
  if (!c.session) return OK;
  const auto session = c.session->lock();
  const auto& limits = session->record.channel();
  const auto bytes = c.out.bytes.size() + (c.tail ? c.tail->size() : 0);
  if (bytes > limits.reply_bytes()) return c.minor == 0 ? ERR_RESOURCE : ERR_REP_TOO_BIG;
  return c.wants_cached && bytes > limits.cached_bytes() ? ERR_REP_TOO_BIG_TO_CACHE : OK;
}

/// Other errors are the client's fault, and do not count.
void compare_with_goal(const compound& c, std::uint32_t code, milliseconds took, Error outcome) {
  if (!c.node.options.goals || !c.current || !c.current->in) return;
  if ((code != op::read && code != op::write) || (outcome != OK && outcome != ERR_IO)) return;
  const auto& in = *c.current->in;
  const auto writes = code == op::write;
  const auto limit = classes::goal_in(in.policy, writes);
  if (limit > 0ms) c.node.options.goals->note({in.name, writes, limit}, took, outcome != OK);
}

/// The reporter shows each request without an answer. ERR_DELAY may be another client's doing.
void note_result(const compound& c, std::uint32_t code, Error outcome) {
  const auto& requests = c.node.options.requests;
  if (!requests || (code != op::read && !stores_bytes(code))) return;
  const auto traffic =
      code == op::read ? request_watch::traffic::nfs_reads : request_watch::traffic::nfs_writes;
  if (outcome == OK) requests->succeeded(traffic);
  if (outcome == ERR_NOSPC || outcome == ERR_IO) requests->failed(traffic, Error_Name(outcome));
}

/// Throws `unanswered` when the cluster has been silent for too long.
task<Error> run_patiently(compound& c, const operation& what) {
  const auto arguments = c.in;
  const auto written = c.out.bytes.size();
  const auto deadline = c.node.now() + operation_patience;
  int unreadable = 0;
  for (auto pause = retry_pause_min;; pause = std::min(2 * pause, retry_pause_max)) {
    try {
      if (c.minor == 0) {
        const auto is_repeat = co_await take_owner_turn(c, what.code);
        if (is_repeat) co_return OK;
      }
      require_room(c, 0);
      if (c.turn &&
          (stores_bytes(what.code) || what.code == op::allocate || what.code == op::setxattr))
        co_await require_space(c);
      co_await what.run(c);
      co_return judge_reply_size(c);
    } catch (const refusal& why) {
      if (why.code != ERR_WRONG_TYPE) co_return why.code;
      // Only this error makes Linux look up a FIFO or a device, and open it by itself.
      if (what.code == op::open) co_return ERR_SYMLINK;
      co_return c.minor == 0 ? ERR_INVAL : why.code;
    } catch (const rpc::bad_xdr&) {
      co_return ERR_BADXDR;
    } catch (const unanswered& silence) {
      if (c.session) c.session->lock()->committed_at.clear();
      // Any other operation waits for room, because an earlier attempt may have succeeded.
      if (silence.code == ec::disk_full && stores_bytes(what.code)) co_return ERR_NOSPC;
      if (is_key_refused(silence)) co_return ERR_ACCESS;
      if (silence.code == ec::damaged || silence.code == ec::not_found) ++unreadable;
      if (unreadable == unreadable_attempts_max) co_return ERR_IO;
      if (c.node.now() > deadline) {
        compare_with_goal(c, what.code, operation_patience, ERR_IO);
        audit_operation(c, what.name, std::nullopt);
        note_call(c, what.code, what.name, ERR_IO, 0);
        throw;
      }
    }
    // A cached map may have named pages that are gone.
    if (c.session) c.session->lock()->inform(c.node.now());
    c.in = arguments;
    c.out.bytes.resize(written);
    auto pausing = c.node.sleep(pause);
    co_await pausing;
  }
}

task<Error> run_operation(compound& c) {
  auto outcome = c.in.left() < 4 ? ERR_BADXDR : ERR_OP_ILLEGAL;
  const auto code = outcome == ERR_BADXDR ? 0 : c.in.u32();
  const auto is_legal = code >= op::access && code <= last_operations[c.minor];
  const auto& what = operation_with(code);
  const auto start = c.out.u32(is_legal ? code : op::illegal).bytes.size();
  c.out.u32(OK);
  if (code != op::sequence && code != op::putfh) c.summary.operations.append(" ").append(what.name);
  if (is_legal) outcome = judge_position(c, what);
  const auto began = c.node.now();
  if (outcome == OK) outcome = co_await run_patiently(c, what);
  if (c.place)
    end_owner_turn(c, code, outcome,
                   outcome == OK ? std::string_view(c.out.bytes).substr(start + 4) : c.error_value);
  compare_with_goal(c, code, c.node.now() - began, outcome);
  note_result(c, code, outcome);
  count(c.node, what, outcome);
  audit_operation(c, what.name, outcome);
  note_call(c, code, what.name, outcome, start + 4);
  if (outcome == OK) co_return OK;
  c.summary.status = outcome;
  c.tail = nullptr;
  c.out.bytes.resize(start);
  c.out.u32(outcome).fixed(c.error_value);
  if (code == op::setattr) write_bitmap(c.out, {});
  co_return outcome;
}

/// The reply begins at that position of `c.out`.
void keep_reply(compound& c, std::size_t start) {
  const auto session = c.session->lock();
  if (c.out.bytes.size() <= session->record.channel().cached_bytes())
    c.node.shared->sessions.keep_reply(session->slots[c.slot], c.stamp.sequence(),
                                       std::string_view(c.out.bytes).substr(start));
}

}  // namespace

std::map<std::uint32_t, std::string> operation_names() {
  std::map<std::uint32_t, std::string> all;
  for (const auto& one : operation_table)
    all[one.code] = one.name;
  return all;
}

task<void> run_compound(compound& c) {
  const auto tag = c.in.opaque(tag_bytes_max);
  c.minor = c.in.u32();
  auto outcome = c.minor < std::size(last_operations) ? OK : ERR_MINOR_VERS_MISMATCH;
  c.operations = c.in.u32();
  if (c.minor == 0) begin_without_session(c);
  const auto start = c.out.bytes.size();
  const auto results = c.out.u32(OK).opaque(tag).u32(0).bytes.size();
  for (; outcome == OK && c.position < c.operations && c.replay.empty(); ++c.position)
    outcome = co_await run_operation(c);
  c.out.set_u32(start, outcome);
  c.out.set_u32(results - 4, c.position);
  if (!c.replay.empty())
    c.out.bytes.replace(start, std::string::npos, c.replay);
  else if (c.session && c.minor > 0 && !c.tail)
    keep_reply(c, start);
  if (const auto pause = record_calls(c); pause > 0ms) {
    auto pausing = c.node.sleep(pause);
    co_await pausing;
  }
}

}  // namespace dunlin::nfs
