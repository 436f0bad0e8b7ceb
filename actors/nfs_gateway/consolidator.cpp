#include "actors/nfs_gateway/consolidator.hpp"

#include "actors/nfs_gateway/gateway.hpp"
#include "runtime/files/folding.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::nfs {

static constexpr std::size_t noted_cells_max = 32'768;
static constexpr std::uint32_t writes_of_fragmented_cell = 8;
/// This keeps a node's rewriting below 20 MiB/s.
static constexpr milliseconds pause_per_cell{50};

/// Large writes are copied a second time only if the operator has chosen stripe sizes.
static bool wants_stripes(const volume& in) { return !in.settings.stripe_mib().empty(); }

void consolidator::note_write(time now, const volume_ptr& in, std::uint64_t inode,
                              std::uint64_t offset, std::uint64_t length) {
  const std::pair key(inode, in->id);
  // Most small files have one write, at their start.
  const auto counts = (offset > 0 && length < files::cell_bytes) || wants_stripes(*in);
  const auto has_room = cells_ < noted_cells_max;
  if (!files_.contains(key) && !(counts && has_room)) return;
  auto& file = files_[key];
  file.in = in;
  file.last_write = now;
  if (counts && has_room && file.writes_by_cell[offset / files::cell_bytes]++ == 0) ++cells_;
}

auto consolidator::take_from(std::uint64_t inode, written_file& file) -> std::optional<run> {
  std::optional<run> found;
  auto& cells = file.writes_by_cell;
  for (; !cells.empty(); cells.erase(cells.begin()), --cells_) {
    const auto [cell, writes] = *cells.begin();
    if (writes < writes_of_fragmented_cell && !wants_stripes(*file.in)) continue;
    if (!found)
      found = run{file.in->id,  inode, cell, cell, classes::placement_in(file.in->policy),
                  file.in->name};
    if (cell != found->end || cell == files::stripe_end(file.in->settings, found->first)) break;
    ++found->end;
  }
  return found;
}

auto consolidator::take(time now) -> std::optional<run> {
  for (auto one = files_.begin(); one != files_.end();) {
    if (now - one->second.last_write < idle_time)
      ++one;
    else if (auto found = take_from(one->first.first, one->second))
      return found;
    else
      one = files_.erase(one);
  }
  return std::nullopt;
}

task<void> consolidate_run(gateway& node, cluster_client& cluster, consolidator::run run) {
  auto& rewritten =
      node.options.counts->counter("dunlin_nfs_consolidated_bytes_total",
                                   "Bytes of idle files that were rewritten as whole stripes.");
  cluster.placement = run.placement;
  while (run.first < run.end) {
    files::consolidated done{run.end};
    try {
      // The bucket may have been encrypted since the last write.
      files::keyring keys(cluster, run.bucket_name, run.bucket_id);
      co_await keys.reload();
      done = co_await files::consolidate(keys, node.options.random->next(), run.inode, run.first,
                                         run.end);
    } catch (const files::unanswered&) {
      // The file is whole as it is.
    }
    if (done.bytes > 0) DUNLIN_REACHED("nfs.stripe_consolidated");
    rewritten.add(done.bytes);
    auto pausing = node.sleep(pause_per_cell * (done.next_cell - run.first));
    co_await pausing;
    run.first = done.next_cell;
  }
}

}  // namespace dunlin::nfs
