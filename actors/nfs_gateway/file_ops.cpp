// The operations on the attributes and bytes of one file.
#include "actors/nfs_gateway/operations.hpp"
#include "runtime/files/folding.hpp"
#include "runtime/files/segments.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::nfs {

namespace {

/// Every write is stable before its reply, so no client ever has to write again.
constexpr std::uint64_t write_verifier = 1;
constexpr std::uint64_t shared_read_bytes_min = 64U << 10U;
constexpr milliseconds commit_trusted{1000};
constexpr int folds_per_write_max = 64;

task<void> write_current_attributes(compound& c, const bitmap& wanted, rpc::writer& out) {
  co_await load_inode(c, c.file());
  const auto quota = co_await quota_for(c, wanted);
  write_attributes(out, wanted, {c.node.options, c.file().in.get(), *c.file().known, quota});
}

task<void> compare_attributes(compound& c, bool must_equal) {
  const auto wanted = read_wanted(c.in);
  rpc::writer theirs, ours;
  write_bitmap(theirs, wanted);
  theirs.opaque(c.in.opaque());
  require(supports_all(wanted), ERR_ATTRNOTSUPP);
  require(!wanted[attr::rdattr_error], ERR_INVAL);
  co_await write_current_attributes(c, wanted, ours);
  require((ours.bytes == theirs.bytes) == must_equal, must_equal ? ERR_NOT_SAME : ERR_SAME);
}

/// One writer of this node folds the cell, and the others wait for it.
task<void> make_room(compound& c, std::uint64_t cell) {
  const auto& file = c.file();
  const auto place = c.node.folds.try_emplace({file.in->id, file.number, cell});
  if (!place.second) {
    coro::async<bool> folded([&](auto done) { place.first->second.push_back(done); });
    co_await folded;
    co_return;
  }
  std::optional<unanswered> silence;
  try {
    const auto outcome = co_await fold_cell(c.cluster, file.in->id, c.node.options.random->next(),
                                            file.number, cell);
    DUNLIN_REACHED("nfs.cell_folded");
    c.node.options.counts
        ->counter("dunlin_nfs_folds_total", "Attempts to merge the patches of a file, by status.",
                  {{"status", Error_Name(outcome)}})
        .add();
    if (outcome == ERR_IO) silence = {ec::damaged};
  } catch (const unanswered& why) {
    silence = why;
  }
  const auto waiting = c.node.folds.extract(place.first);
  for (const auto& resume : waiting.mapped())
    resume(true);
  if (silence) throw *silence;
}

task<void> commit_write(compound& c, Command& command) {
  for (int folds = 0; folds < folds_per_write_max; ++folds) {
    const auto reply = co_await change(c, c.file(), command);
    if (reply.error() == OK) {
      c.file().known = reply.inode();
      co_return;
    }
    co_await make_room(c, reply.cell());
  }
  throw unanswered{ec::overloaded};
}

/// Clients repeat their writes for as long as an outage lasts, and each would leave orphan pages.
/// A write without bytes shows whether the partition takes commands.
task<void> require_commits(compound& c, Command empty_write) {
  const auto& in = *c.file().in;
  const auto& known = c.session->committed_at;
  if (known.contains(in.id) && c.node.now() - known.at(in.id) < commit_trusted) co_return;
  empty_write.clear_stamp();
  empty_write.set_inode(c.file().number);
  *empty_write.mutable_caller() = caller_in(c, &in);
  co_await call(c.cluster, in.id, empty_write);
}

task<void> store_bytes(compound& c, Command& command, std::string_view bytes) {
  if (!c.staged.has_pages() &&
      bytes.size() <= std::min(c.node.options.small_bytes, body_bytes_max)) {
    if (!bytes.empty()) *command.add_data() = small_segment(bytes);
    try {
      co_await commit_write(c, command);
      co_return;
    } catch (const unanswered& silence) {
      // The partition has no room for bodies, but the storage nodes may have room for pages.
      if (silence.why != ec::unsupported || bytes.empty()) throw;
    }
  }
  command.clear_data();
  if (!c.staged.has_pages()) {
    if (c.staged.id() == 0) c.staged.set_id(c.node.options.random->next());
    co_await require_commits(c, command);
    auto writing = paged_segment(c.cluster, c.file().in->id, c.staged.id(),
                                 std::make_shared<const std::string>(bytes));
    c.staged = co_await writing;
  }
  *command.add_data() = c.staged;
  co_await commit_write(c, command);
  c.staged.Clear();
}

}  // namespace

task<void> ops::access(compound& c) {
  constexpr std::uint32_t to_read = 1, to_search = 2, to_write = 4 | 8, to_delete = 16, to_run = 32;
  const auto asked = c.in.u32();
  co_await load_inode(c, c.file());
  const auto& file = c.file();
  const auto who = caller_in(c, file.in.get());
  const auto is_directory = file.known->type() == DIRECTORY;
  const auto known = asked & (to_read | to_write | (is_directory ? to_search | to_delete : to_run));
  std::uint32_t allowed = 0;
  if (permits(who, *file.known, may_read)) allowed |= to_read;
  if (permits(who, *file.known, may_execute)) allowed |= to_search | to_run;
  if (file.in && !file.in->settings.read_only() &&
      permits(who, *file.known, is_directory ? may_write | may_execute : may_write))
    allowed |= to_write | to_delete;
  c.out.u32(known).u32(known & allowed);
}

task<void> ops::getattr(compound& c) {
  const auto wanted = read_wanted(c.in);
  co_await write_current_attributes(c, wanted, c.out);
}

task<void> ops::verify(compound& c) { return compare_attributes(c, true); }
task<void> ops::nverify(compound& c) { return compare_attributes(c, false); }

task<void> ops::setattr(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  const auto given = read_attributes(c.in, *command.mutable_set());
  require_writable(c.file());
  const auto reply = co_await change(c, c.file(), command);
  c.file().known = reply.inode();
  write_bitmap(c.out, given);
}

task<void> ops::readlink(compound& c) {
  require(c.file().in != nullptr, ERR_WRONG_TYPE);
  Query query;
  query.mutable_read_link();
  const auto reply = co_await ask(c, c.file(), query);
  c.out.opaque(reply.target());
}

task<void> ops::read(compound& c) {
  Query query;
  *query.mutable_state() = read_state(c);
  query.mutable_read()->set_offset(c.in.u64());
  query.mutable_read()->set_length(std::min(c.in.u32(), io_bytes_max));
  const auto reply = co_await map_for_reading(c, query);
  const auto& map = reply->map();
  const auto begin = std::min(query.read().offset(), map.end());
  const auto length = std::min(query.read().length(), map.end() - begin);
  c.out.flag(begin + length == reply->inode().size()).u32(length);
  if (length >= shared_read_bytes_min && length % 4 == 0 && c.position + 1 == c.operations) {
    c.tail = co_await read_shared(c.cluster, map, begin, length);
    co_return;
  }
  co_await read_mapped(c.cluster, map, begin, length, c.out.bytes);
  c.out.bytes.append(-length & 3U, '\0');
}

task<void> ops::write(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  command.set_write_at(c.in.u64());
  c.in.u32(file_sync);
  const auto bytes = c.in.opaque().substr(0, io_bytes_max);
  require_writable(c.file());
  co_await store_bytes(c, command, bytes);
  c.node.fragments.note_write(c.node.now(), c.file().in, c.file().number, command.write_at(),
                              bytes.size());
  c.out.u32(bytes.size()).u32(file_sync).u64(write_verifier);
}

task<void> ops::commit(compound& c) {
  const auto offset = c.in.u64();
  require(c.in.u32() <= UINT64_MAX - offset, ERR_INVAL);
  co_await load_inode(c, c.file());
  require_regular(*c.file().known);
  c.out.u64(write_verifier);
}

}  // namespace dunlin::nfs
