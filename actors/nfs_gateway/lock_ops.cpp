// Byte-range locks. A client that waits for one is called when it may be free.
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

static Range read_range(rpc::reader& in, std::uint32_t type) {
  const auto offset = in.u64(), length = in.u64();
  require(type >= read_lock && type <= waiting_write_lock, ERR_BADXDR);
  require(length > 0 && (length == UINT64_MAX || length <= UINT64_MAX - offset), ERR_INVAL);
  Range range;
  range.set_first(offset);
  range.set_last(length == UINT64_MAX ? UINT64_MAX : offset + length - 1);
  range.set_exclusive(type == write_lock || type == waiting_write_lock);
  return range;
}

task<void> ops::lock(compound& c) {
  Command command;
  const auto type = c.in.u32();
  const auto reclaims = c.in.flag();
  *command.mutable_lock()->mutable_range() = read_range(c.in, type);
  const auto has_new_owner = c.in.flag();
  if (has_new_owner) c.in.u32();
  *command.mutable_state() = read_state(c);
  c.in.u32();
  if (has_new_owner) command.mutable_lock()->set_owner(read_state_owner(c));
  if (reclaims && has_states(c.file())) {
    Query query;
    *query.mutable_state() = command.state();
    *query.mutable_reclaim_lock() = command.lock();
    const auto reply = co_await reclaim(c, query);
    co_return write_state(c, reply.state());
  }
  if (type >= waiting_read_lock) {
    const auto mount = mount_for_callbacks(c);
    if (mount) *command.mutable_wishes()->mutable_mount() = *mount;
  }
  co_await change_state(c, command);
  if (c.minor == 0 && has_new_owner) note_lock_owner(c, command.lock().owner());
}

task<void> ops::lockt(compound& c) {
  Query query;
  const auto type = c.in.u32();
  *query.mutable_test_lock()->mutable_range() = read_range(c.in, type);
  query.mutable_test_lock()->set_owner(read_state_owner(c));
  co_await ask(c, c.file(), query);
}

task<void> ops::locku(compound& c) {
  Command command;
  const auto type = c.in.u32();
  c.in.u32();
  *command.mutable_state() = read_state(c);
  *command.mutable_unlock() = read_range(c.in, type);
  co_await change_state(c, command);
}

}  // namespace dunlin::nfs
