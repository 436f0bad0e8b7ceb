// The operations on the bytes of one file.
#include "actors/nfs_gateway/auditing.hpp"
#include "actors/nfs_gateway/operations.hpp"
#include "actors/nfs_gateway/packing.hpp"
#include "runtime/files/segments.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::nfs {

namespace {

/// Every write is stable before its reply, so no client ever has to write again.
constexpr std::uint64_t write_verifier = 1;
constexpr std::uint64_t shared_read_bytes_min = 64U << 10U;
constexpr milliseconds commit_trusted{1000}, slow_read{100};
constexpr int packs_per_write_max = 4, folds_per_write_max = 64;

keyring keys_in(compound& c, const file_ref& file) {
  return {c.cluster, file.in->name, file.in->id, file.in->settings};
}

/// Makes the operation begin again, with the keys that the near cache has lacked.
task<void> repeat_with_keys(compound& c) {
  DUNLIN_REACHED("nfs.plain_text_refused");
  c.staged.Clear();
  auto keys = keys_in(c, c.file());
  co_await keys.reload(true);
  const auto newer = std::make_shared<volume>(*c.file().in);
  *newer->settings.mutable_encryption() = keys.known();
  c.file().in = newer;
  throw unanswered{ec::stale};
}

void note_read(Usage& used, const Map& map, std::uint64_t length, milliseconds took) {
  used.set_reads(used.reads() + 1);
  used.set_read_pieces(used.read_pieces() + map.pieces_size());
  if (length < shared_read_bytes_min) return;
  used.set_large_reads(used.large_reads() + 1);
  used.set_slow_reads(used.slow_reads() + (took > slow_read ? 1 : 0));
  used.set_read_file_mib(used.read_file_mib() + map.size() / cell_bytes);
}

task<Reply> commit_write(compound& c, Command& command) {
  for (int folds = 0; folds < folds_per_write_max;) {
    auto reply = co_await change(c, c.file(), command);
    if (reply.error() == ERR_UNSHARED) co_return reply;
    if (reply.error() == OK) {
      c.file().known = reply.inode();
      for (const auto cell : reply.crowded_cells())
        c.node.shared->crowded_cells.lock()->note({c.file().in, c.file().number, cell});
      co_return reply;
    }
    if (command.has_clone()) advance(*command.mutable_clone(), reply.offset());
    if (reply.error() == ERR_UNFINISHED) continue;
    if (reply.error() == ERR_MUST_ENCRYPT) co_await repeat_with_keys(c);
    // A hole can cut so many slices in two that it overfills a cell which is not crowded.
    auto waiting = wait_for_room(c.node, c.cluster, {c.file().in, c.file().number, reply.cell()},
                                 folds < packs_per_write_max ? cell_work::none : cell_work::fold);
    const auto outcome = co_await waiting;
    if (outcome == ERR_MUST_ENCRYPT) co_await repeat_with_keys(c);
    ++folds;
  }
  throw unanswered{ec::overloaded};
}

/// Clients repeat their writes for as long as an outage lasts, and each would leave orphan pages.
/// After a pause, a query shows whether the partition has a leader. After a failure, only a write
/// without bytes shows that it takes commands again.
task<void> require_commits(compound& c, Command empty_write) {
  if (c.minor == 0) co_await attach_client(c);
  const auto& in = *c.file().in;
  const auto known = c.session->lock()->committed_at;
  if (known.contains(in.id) && c.node.now() - known.at(in.id) < commit_trusted) co_return;
  empty_write.clear_stamp();
  empty_write.set_inode(c.file().number);
  *empty_write.mutable_caller() = caller_in(c, &in);
  if (!known.contains(in.id)) {
    co_await call(c.cluster, in.id, empty_write);
    co_return;
  }
  Query query;
  query.set_inode(empty_write.inode());
  *query.mutable_caller() = empty_write.caller();
  query.mutable_stat();
  co_await call(c.cluster, in.id, query);
}

task<void> store_bytes(compound& c, Command& command, std::string_view bytes) {
  auto keys = keys_in(c, c.file());
  if (!c.staged.has_pages() &&
      bytes.size() <= std::min(c.node.options.small_bytes, body_bytes_max)) {
    if (!bytes.empty()) {
      auto key = co_await keys.new_segment_key();
      *command.add_data() = small_segment(bytes, std::move(key));
    }
    try {
      co_await commit_write(c, command);
      co_return;
    } catch (const unanswered& silence) {
      // The partition has no room for bodies, but the storage nodes may have room for pages.
      if (silence.code != ec::unsupported || bytes.empty()) throw;
    }
  }
  command.clear_data();
  if (!c.staged.has_pages()) {
    if (c.staged.id() == 0) c.staged.set_id(c.node.options.random->next());
    co_await require_commits(c, command);
    c.cluster.placement = classes::placement_in(c.file().in->policy);
    auto writing =
        paged_segment(keys, shard_of(c.file().number), c.staged.id(), std::string(bytes));
    c.staged = co_await writing;
  }
  *command.add_data() = c.staged;
  co_await commit_write(c, command);
  c.staged.Clear();
}

/// Prepares a clone from the saved file up to its end. Refuses unless the caller may read that.
task<void> aim_at_source(compound& c, Query query, Command::Clone& order) {
  query.mutable_read()->set_length(0);
  const auto source = co_await ask(c, *c.saved, query);
  require(query.read().offset() <= source.inode().size(), ERR_INVAL);
  order.set_source(source.inode().number());
  order.set_snapshot(c.saved->in->snapshot.id);
  order.set_source_offset(query.read().offset());
  order.set_length(source.inode().size() - query.read().offset());
}

/// Returns how many bytes the last command has cloned, or 0 if they cannot be shared.
task<std::uint64_t> share_bytes(compound& c, Command& command, const char* operation) try {
  if (c.saved->in->id != c.file().in->id) co_return 0;
  note_read_for_audit(c, *c.saved);
  audit_operation(c, operation, OK);  // the write may have a record of its own
  co_return (co_await commit_write(c, command)).offset();
} catch (const unanswered& silence) {
  // Some nodes are not upgraded yet.
  if (silence.code != ec::unsupported) throw;
  co_return 0;
}

/// A shorter copy would keep a whole segment alive for a few of its bytes.
task<std::uint64_t> copy_by_sharing(compound& c, const Query& query, Command command,
                                    std::uint64_t count) {
  if (count < cell_bytes || c.staged.has_pages()) co_return 0;
  const auto offset = command.write_at();
  auto& order = *command.mutable_clone();
  co_await aim_at_source(c, query, order);
  order.set_offset(offset);
  order.set_length(std::min(order.length(), count));
  order.set_use(Command::Clone::MAY_END_EARLY);
  if (order.length() < cell_bytes) co_return 0;
  co_return co_await share_bytes(c, command, "COPY");
}

}  // namespace

task<void> ops::read(compound& c) {
  Query query;
  *query.mutable_state() = read_state(c);
  query.mutable_read()->set_offset(c.in.u64());
  query.mutable_read()->set_length(room_for(c, std::min(c.in.u32(), io_bytes_max)));
  query.set_decrypts(true);
  // No OPEN has recorded a reader that has no state.
  if (query.state().number() == 0) note_read_for_audit(c, c.file());
  const auto reply = co_await map_for_reading(c, query);
  const auto& map = reply->map();
  const auto begin = std::min(query.read().offset(), map.end());
  const auto length = std::min(query.read().length(), map.end() - begin);
  c.out.flag(begin + length == reply->inode().size()).u32(length);
  const auto began = c.node.now();
  c.cluster.read_hint.set_threshold(c.file().in->settings.congestion_threshold());
  auto keys = keys_in(c, c.file());
  try {
    if (length >= shared_read_bytes_min && length % 4 == 0 && c.position + 1 == c.operations) {
      c.tail = co_await read_shared(keys, map, begin, length);
    } else {
      co_await read_mapped(keys, map, begin, length, c.out.bytes);
      c.out.bytes.append(-length & 3U, '\0');
    }
  } catch (const unanswered& met) {
    // A snapshot has the lost bytes alone, or shares them with the live file.
    if (met.code == ec::not_found || met.code == ec::damaged)
      for (const auto snapshot : std::set<std::uint64_t>{0, c.file().in->snapshot.id})
        c.cluster.report_unreadable(
            {.bucket_id = c.file().in->id, .place = snapshot, .inode = c.file().number});
    throw;
  }
  note_read((*c.node.shared->usage.lock())[c.file().in->id], map, length, c.node.now() - began);
}

task<void> ops::write(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  command.set_write_at(c.in.u64());
  c.in.u32(file_sync);
  const auto bytes = c.in.opaque().substr(0, io_bytes_max);
  require_writable(c.file());
  co_await store_bytes(c, command, bytes);
  const auto usage = c.node.shared->usage.lock();
  auto& used = (*usage)[c.file().in->id];
  used.set_writes(used.writes() + 1);
  c.node.shared->fragments.lock()->note_write(c.node.now(), c.file().in, c.file().number,
                                              command.write_at(), bytes.size());
  c.out.u32(bytes.size()).u32(file_sync).u64(write_verifier);
}

task<void> ops::commit(compound& c) {
  const auto offset = c.in.u64();
  require(c.in.u32() <= UINT64_MAX - offset, ERR_INVAL);
  co_await load_inode(c, c.file());
  require_regular(*c.file().known);
  c.out.u64(write_verifier);
}

task<void> ops::seek(compound& c) {
  Query query;
  *query.mutable_state() = read_state(c);
  query.mutable_seek()->set_offset(c.in.u64());
  const auto what = c.in.u32();
  require(what <= 1, ERR_UNION_NOTSUPP);
  query.mutable_seek()->set_hole(what == 1);
  Reply reply;
  do {
    reply = co_await ask(c, c.file(), query);
    query.mutable_seek()->set_offset(reply.offset());
  } while (reply.more());
  c.out.flag(reply.offset() == reply.inode().size()).u64(reply.offset());
}

task<void> ops::allocate(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  const auto offset = c.in.u64(), length = c.in.u64();
  require(length > 0 && length <= UINT64_MAX - offset, ERR_INVAL);
  require_writable(c.file());
  command.set_allocate(offset + length);
  co_await commit_write(c, command);
}

task<void> ops::deallocate(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  const auto offset = c.in.u64(), length = c.in.u64();
  require(length > 0 && length <= UINT64_MAX - offset, ERR_INVAL);
  require_writable(c.file());
  command.mutable_deallocate()->set_first(offset);
  command.mutable_deallocate()->set_last(offset + length - 1);
  co_await commit_write(c, command);
}

task<void> ops::clone(compound& c) {
  require(c.saved.has_value(), ERR_NOFILEHANDLE);
  Query query;
  Command command;
  *query.mutable_state() = read_state(c, &*c.saved);
  *command.mutable_state() = read_state(c);
  query.mutable_read()->set_offset(c.in.u64());
  auto& order = *command.mutable_clone();
  order.set_offset(c.in.u64());
  const auto count = c.in.u64();  // 0: up to the end
  require_writable(c.file());
  co_await aim_at_source(c, query, order);
  require(count <= order.length(), ERR_INVAL);
  if (count != 0) order.set_length(count);
  if (order.length() == 0) co_return;
  const auto [low, high] = std::minmax({order.source_offset(), order.offset()});
  require(c.saved->in->id != c.file().in->id || order.snapshot() != 0 ||
              order.source() != c.file().number || high - low >= order.length(),
          ERR_INVAL);
  require(co_await share_bytes(c, command, "CLONE") > 0, ERR_XDEV);
}

/// Bytes that cannot be shared pass through this node. Each call is one atomic write, and no copy
/// runs in the background.
task<void> ops::copy(compound& c) {
  require(c.saved.has_value(), ERR_NOFILEHANDLE);
  Query query;
  Command command;
  *query.mutable_state() = read_state(c, &*c.saved);
  *command.mutable_state() = read_state(c);
  query.mutable_read()->set_offset(c.in.u64());
  command.set_write_at(c.in.u64());
  const auto count = c.in.u64();          // 0: up to the end
  c.in.u64();                             // every copy is consecutive and synchronous
  require(c.in.u32() == 0, ERR_NOTSUPP);  // from another server
  require_writable(c.file());
  require(!c.saved->in || c.saved->in->id != c.file().in->id || c.saved->in->live ||
              c.saved->number != c.file().number,
          ERR_INVAL);
  const auto answer = [&](std::uint64_t length) {
    c.out.u32(0).u64(length).u32(file_sync).u64(write_verifier).flag(true).flag(true);
  };
  if (const auto shared =
          co_await copy_by_sharing(c, query, command, count == 0 ? UINT64_MAX : count))
    co_return answer(shared);
  query.mutable_read()->set_length(std::min(count - 1, copied_bytes_max - 1) + 1);
  // A repeat must copy as many bytes as the first attempt, so a copy is never shortened.
  require_room(c, 2 * query.read().length());
  // An earlier attempt may have staged the bytes, and the source may have changed since.
  std::string bytes;
  std::uint64_t length = 0;
  for (const auto& run : c.staged.pages().runs())
    length += run.length();
  if (length == 0) {
    query.set_decrypts(true);
    note_read_for_audit(c, *c.saved);
    const auto source = co_await ask(c, *c.saved, query);
    require(query.read().offset() <= source.inode().size(), ERR_INVAL);
    length = source.map().end() - source.map().begin();
    auto keys = keys_in(c, *c.saved);
    co_await read_mapped(keys, source.map(), source.map().begin(), length, bytes);
    audit_operation(c, "COPY", OK);  // the write may have a record of its own
  }
  co_await store_bytes(c, command, bytes);
  answer(length);
}

task<void> report_usage(gateway& node, cluster_client& cluster) {
  const auto all = std::exchange(*node.shared->usage.lock(), {});
  for (const auto& one : all) {
    Command command;
    *command.mutable_add_usage() = one.second;
    try {
      co_await call(cluster, one.first, command);
    } catch (const unanswered&) {
      // The optimizer works with samples.
    }
  }
}

}  // namespace dunlin::nfs
