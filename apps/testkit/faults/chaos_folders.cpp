// Operators and mounts that give a node the wrong folder. The node has to refuse it, and then gets
// its own back.
#include "apps/assembly/folder_record.hpp"
#include "apps/assembly/whole_file.hpp"
#include "apps/testkit/faults/chaos.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;

/// Empty while the node has not joined the cluster.
static v1::FolderRecord bundle_record_in(const virtual_cluster::machine_image& image) {
  v1::FolderRecord record;
  assembly::parse_checksummed(image.folder_record, record);
  return record;
}

void chaos::offer_folder(const node_id& victim, const simulation::sim_disk& folder,
                         const std::string& what) {
  if (!cluster_.runs(victim) || cluster_.disk_may_fail(victim)) return;
  crash(victim, false, length());
  if (cluster_.runs(victim) || cluster_.disk_may_fail(victim)) return;  // by an event that was due
  tell(fmt::format("{} is started on {}", victim, what));
  if (cluster_.try_folder(victim, folder).empty())
    log::error("virtual.wrong_folder_taken", {{"node", victim}, {"folder", what}});
}

// The hardest case: nothing but the founding id tells it from the node's own.
void chaos::give_foreign_folder(const node_id& victim) {
  const auto image = cluster_.image_of(victim);
  auto record = bundle_record_in(image);
  if (record.founding() == 0) return;
  record.set_founding(record.founding() ^ 2U);
  if (assembly::write_whole_file(*image.folder, "node/identity", assembly::checksummed(record)))
    offer_folder(victim, *image.folder, "its folder of another founding");
}

void chaos::swap_folders(const node_id& victim) {
  if (nodes_.size() < 2) return;
  const auto other = draw_other(victim);
  if (!cluster_.runs(victim) || !cluster_.runs(other)) return;
  const auto own = cluster_.image_of(victim), others = cluster_.image_of(other);
  offer_folder(victim, *others.folder, "the folder of " + other);
  offer_folder(other, *own.folder, "the folder of " + victim);
}

bool chaos::put_back_later(const node_id& victim) {
  const auto image = cluster_.image_of(victim);
  const auto then = assembly::progress_of(bundle_record_in(image));
  if (!cluster_.runs(victim) || then.incarnation() != image.incarnation) return false;
  tell(fmt::format("the folder of {} is copied", victim));
  later(between(4s, 16s), [this, victim, image, then] {
    const auto now = assembly::progress_of(bundle_record_in(cluster_.image_of(victim)));
    // After a failed sync the folder may have been one count ahead of the bundle.
    if (now.run() != then.run() || now.count() > then.count() + 1)
      offer_folder(victim, *image.folder, "an older state of its folder");
  });
  return true;
}

// The node rebuilds below the empty mount point, and later the mount is back.
void chaos::lose_mount() {
  if (may_lose_a_disk() && put_back_later(unlucky_)) replace_disk(length());
}

}  // namespace dunlin::testkit
