#include "actors/nfs_gateway/packing.hpp"

#include "runtime/files/folding.hpp"
#include "runtime/observe/reached.hpp"

#include <optional>

namespace dunlin::nfs {

static void count_cell_work(gateway& node, const volume& in, const files::cell_outcome& done) {
  if (done.work == files::cell_work::none) return;
  const auto status = files::Error_Name(done.status);
  if (done.work == files::cell_work::pack) {
    DUNLIN_REACHED("nfs.cell_packed");
    node.options.counts
        ->counter("dunlin_nfs_packs_total",
                  "Attempts to move the patches of a file into one page, by status.",
                  {{"status", status}})
        .add();
  } else {
    DUNLIN_REACHED("nfs.cell_folded");
    node.options.counts
        ->counter("dunlin_nfs_folds_total", "Attempts to merge the patches of a file, by status.",
                  {{"status", status}})
        .add();
  }
  const auto usage = node.shared->usage.lock();
  auto& used = (*usage)[in.id];
  used.set_folds(used.folds() + 1);
}

/// Does the work on a cell that was taken from the queue, and resumes the writers that wait for it.
static task<files::Error> work_on_cell(gateway& node, cluster_client& cluster,
                                       const packing_queue::job& job, files::cell_work at_least) {
  const auto& in = *job.in;
  std::optional<files::unanswered> silence;
  files::cell_outcome done;
  try {
    cluster.placement = classes::placement_in(in.policy);
    files::keyring keys(cluster, in.name, in.id, in.settings);
    const files::cell_wish wish{job.inode, job.cell, in.settings.patches(), at_least};
    done = co_await files::pack_or_fold(keys, node.options.random->next(), wish);
    count_cell_work(node, in, done);
    if (done.status == files::ERR_IO) silence.emplace(ec::damaged);
  } catch (const files::unanswered& why) {
    silence = why;
  }
  const auto waiters = node.shared->crowded_cells.lock()->finish(job);
  for (const auto& resume : waiters)
    resume();
  if (silence) throw *silence;
  co_return done.status;
}

task<void> pack_in_background(gateway& node, cluster_client& cluster, packing_queue::job cell) {
  try {
    co_await work_on_cell(node, cluster, cell, files::cell_work::none);
  } catch (const files::unanswered&) {
    // The file is whole as it is. The next write asks again, and a full cell reports the failure.
    DUNLIN_REACHED("nfs.packing_failed");
  }
}

task<files::Error> wait_for_room(gateway& node, cluster_client& cluster, packing_queue::job full,
                                 files::cell_work at_least) {
  node.options.counts
      ->counter("dunlin_nfs_write_stalls_total",
                "Times that a write has waited until patches were packed or merged.")
      .add();
  coro::async<bool> joining([&](auto done) {
    const auto is_own = node.shared->crowded_cells.lock()->take_or_wait(
        full, node.from_outside([done] { done(false); }));
    if (is_own) done(true);
  });
  const auto is_first = co_await joining;
  if (!is_first) co_return files::OK;
  const auto status = co_await work_on_cell(node, cluster, full, at_least);
  co_return status;
}

}  // namespace dunlin::nfs
