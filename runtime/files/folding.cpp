#include "runtime/files/folding.hpp"

#include "runtime/files/segments.hpp"

#include <map>

namespace dunlin::files {

namespace {

/// A cell's map, and the bytes from its first slice to its last.
struct mapped_cell {
  Reply reply;
  std::uint64_t begin = 0, end = 0;
  bool is_dense = false;
};

task<mapped_cell> look_at_cell(cluster_client& cluster, const std::string& bucket_id,
                               std::uint64_t inode, std::uint64_t index) {
  Query query;
  query.set_inode(inode);
  query.set_read_cell(index);
  mapped_cell cell;
  cell.reply = co_await call(cluster, bucket_id, query);
  std::multimap<std::uint64_t, std::uint64_t> lengths;
  for (const auto& piece : cell.reply.map().pieces())
    lengths.emplace(piece.offset(), piece.length());
  if (lengths.empty()) co_return cell;
  cell.begin = cell.end = lengths.begin()->first;
  cell.is_dense = true;
  for (const auto& [offset, length] : lengths) {
    cell.is_dense = cell.is_dense && offset <= cell.end;
    cell.end = std::max(cell.end, offset + length);
  }
  co_return cell;
}

task<Command> begin_fold(cluster_client& cluster, const std::string& bucket_id,
                         std::uint64_t random, const mapped_cell& first) {
  auto segment =
      co_await begin_segment(cluster, bucket_id, shard_of(first.reply.inode().number()), random);
  Command command;
  command.set_inode(first.reply.inode().number());
  command.mutable_fold()->set_offset(first.begin);
  command.mutable_fold()->set_read_tick(first.reply.map().tick());
  *command.add_data() = std::move(segment);
  co_return command;
}

task<void> copy_cell(cluster_client& cluster, const mapped_cell& cell) {
  const auto bytes =
      co_await read_shared(cluster, cell.reply.map(), cell.begin, cell.end - cell.begin);
  auto writing = answered(cluster.write(bytes));
  co_await writing;
}

task<Error> commit_fold(cluster_client& cluster, const std::string& bucket_id, Command& command) {
  co_await finish_segment(cluster, *command.mutable_data(0));
  const auto reply = co_await call(cluster, bucket_id, command);
  co_return reply.error();
}

}  // namespace

task<Error> fold_cell(cluster_client& cluster, const std::string& bucket_id, std::uint64_t random,
                      std::uint64_t inode, std::uint64_t cell) {
  const auto found = co_await look_at_cell(cluster, bucket_id, inode, cell);
  if (found.reply.map().pieces_size() < 2) co_return found.reply.error();
  auto command = co_await begin_fold(cluster, bucket_id, random, found);
  co_await copy_cell(cluster, found);
  const auto outcome = co_await commit_fold(cluster, bucket_id, command);
  co_return outcome;
}

// The later cells are read at later ticks. A patch from that time is copied, and also stays on top.
task<consolidated> consolidate(cluster_client& cluster, const std::string& bucket_id,
                               std::uint64_t random, std::uint64_t inode, std::uint64_t first,
                               std::uint64_t end) {
  end = std::min(end, first + folded_cells_max);
  consolidated done{first + 1};
  auto cell = co_await look_at_cell(cluster, bucket_id, inode, first);
  const auto may_go_on = [&] { return done.next_cell < end && cell.end % cell_bytes == 0; };
  if (!cell.is_dense || (cell.reply.map().pieces_size() < 2 && !may_go_on())) co_return done;
  auto command = co_await begin_fold(cluster, bucket_id, random, cell);
  for (;; ++done.next_cell) {
    co_await copy_cell(cluster, cell);
    done.bytes += cell.end - cell.begin;
    if (!may_go_on()) break;
    cell = co_await look_at_cell(cluster, bucket_id, inode, done.next_cell);
    if (!cell.is_dense || cell.begin % cell_bytes != 0) break;
  }
  const auto outcome = co_await commit_fold(cluster, bucket_id, command);
  if (outcome != OK) done.bytes = 0;
  co_return done;
}

}  // namespace dunlin::files
