#include "tests/trials/hang_check.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

using namespace std::chrono_literals;

/// A command that changes nothing and that every replica stores.
static bool is_answered(virtual_cluster& cluster, partition_id partition,
                        std::chrono::milliseconds within) {
  v1::Command command;
  command.mutable_forget_garbage();  // of no page
  auto& time = cluster.time();
  for (const auto end = time.now() + within; time.now() < end;) {
    const auto heard = std::make_shared<std::optional<result<v1::CommandReply>>>();
    cluster.execute(cluster.nodes().front(), partition, command,
                    [heard](const auto& reply) { *heard = reply; });
    time.run_until([&] { return heard->has_value(); },
                   std::chrono::ceil<std::chrono::milliseconds>(end - time.now()));
    if (!*heard) break;
    if (**heard) return true;
    // A disk may hang for longer than a partition remembers who has been waiting for it.
    if ((*heard)->error() != ec::unknown_outcome) break;
  }
  return false;
}

/// A newcomer is in no majority yet, and two others cannot spare one.
static bool has_all_members(virtual_cluster& cluster, partition_id partition) {
  for (const auto& name : cluster.partition_nodes(partition)) {
    const auto status = cluster.status(name);
    for (const auto& replica : status.replicas())
      if (replica.partition() == partition && replica.learner()) return false;
  }
  return true;
}

std::vector<std::string> check_hung_disk(virtual_cluster& cluster, partition_id partition) {
  for (auto waited = 0s; !has_all_members(cluster, partition); waited += 1s) {
    if (waited >= 60s) return {fmt::format("partition {} has a newcomer for ever", partition)};
    cluster.time().run_for(1s);
  }
  // Whoever was silent for long may be forgotten, and hears of a command that had to be tried twice
  // only that its outcome is unknown.
  if (!is_answered(cluster, partition, 10s))
    return {fmt::format("partition {} takes no command", partition)};
  const auto victim = cluster.leader_of(partition);
  if (victim.empty()) return {fmt::format("partition {} has no leader", partition)};
  cluster.slow_disk(victim, 1h);
  // The leader notices after two election timeouts, and routers try again a little later.
  const auto election =
      std::max<std::chrono::milliseconds>(cluster.topology().options.election, 1s);
  const auto fine = is_answered(cluster, partition, 2 * election + 8s);
  cluster.slow_disk(victim, {});
  if (fine) return {};
  return {fmt::format("partition {} takes no command while the disk of {}, its leader, hangs",
                      partition, victim)};
}

}  // namespace dunlin::testkit
