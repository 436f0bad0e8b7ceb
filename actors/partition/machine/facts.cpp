// What the root partition records about the cluster: its founding id, backups and restores.
#include "actors/partition/machine/commands.hpp"

#include <algorithm>

namespace dunlin::machine {

static constexpr int open_restores_max = 64;

static void note_restore(v1::ClusterFacts& facts, const v1::ClusterFacts::Restore& restore) {
  auto& all = *facts.mutable_restores();
  const auto same = std::ranges::find(all, restore.bucket(), &v1::ClusterFacts::Restore::bucket);
  if (same != all.end()) all.erase(same);
  if (restore.taken_ms() != 0) *all.Add() = restore;
  if (all.size() > open_restores_max) all.erase(all.begin());
}

v1::CommandReply apply(context& at, const v1::NoteFacts& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  if (command.restore().bucket().size() > name_bytes_max) return reply(status::INVALID);
  auto& facts = *at.state.mutable_facts();
  if (facts.founding() == 0) facts.set_founding(command.founding());
  if (command.last_backup_ms() != 0) facts.set_last_backup_ms(command.last_backup_ms());
  if (command.has_restore()) note_restore(facts, command.restore());
  // The root's tick orders the backups of one founding, whatever the clocks say.
  return reply(status::OK, at.next_tick());
}

}  // namespace dunlin::machine
