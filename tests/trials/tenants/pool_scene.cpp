#include "apps/testkit/virtual_cluster.hpp"
#include "messages/cluster_map.hpp"
#include "tests/trials/tenants/tenant_trial.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;

static std::string pool_topology(const std::string& role) {
  auto text = fmt::format(
      "[cluster]\nname = 'pooled'\nfolder = '/pooled'\nlost_after = '3s'\n[metadata]\npartitions = "
      "1\n[objects]\nreplica_sets = 4\n"
      "[[pool]]\nname = 'spares'\nrole = '{}'\nmode = 'act'\ngrow_after = '2s'\nshrink_after = "
      "'5s'\n",
      role);
  for (int number = 1; number <= 7; ++number) {
    text += fmt::format(
        "[[node]]\nname = 'n{0}'\ncontrol = '127.0.0.1:71{0}1'\nbulk = '127.0.0.1:71{0}2'\nadmin = "
        "'127.0.0.1:71{0}3'\n",
        number);
    if (number <= 3)
      text += "roles = ['database', 'storage']\n";
    else if (number <= 5)
      text += fmt::format("roles = ['access', 'storage']\ns3 = '127.0.0.1:71{}0'\n", number);
    else
      text += fmt::format("roles = ['{}']\npool = 'spares'\n", role);
  }
  return text;
}

void run_pool_scene(std::uint64_t seed, findings& found) {
  std::mt19937_64 random(seed);
  virtual_cluster cluster(seed, pool_topology(random() % 3 == 0 ? "database" : "storage"));
  cluster.start_all();
  if (!cluster.wait_until_ready(20s))
    return found.add("progress", "a cluster with a pool is not ready");
  const std::string body(20'000, 'p');
  cluster.call("n4", "PUT", "/work");
  cluster.call("n4", "PUT", "/work/kept", "", body);
  const auto holding_spares = [&] {
    const auto map = cluster.layout();
    auto holders = maps::set_holders(map);
    holders.merge(maps::partition_holders(map));
    return holders.count("n6") + holders.count("n7");
  };
  const auto expect = [&](const char* when, int changes, std::size_t holding) {
    for (int second = 0; second < 90 && holding_spares() != holding; ++second)
      cluster.time().run_for(1s);
    cluster.time().run_for(7s);
    const auto map = cluster.layout();
    if (map.pools_size() != 1 || map.pools(0).history_size() != changes ||
        holding_spares() != holding)
      found.add("pools",
                fmt::format("{}, {} spares hold data, and the pool is {}", when, holding_spares(),
                            map.pools().empty() ? "missing" : map.pools(0).ShortDebugString()));
  };
  expect("under a steady load", 0, 0);
  cluster.network().split({"n4", "n5"}, {"n1", "n2", "n3", "n6", "n7"});
  cluster.time().run_for(1s * (random() % 8));
  expect("during a cut", 0, 0);
  cluster.network().heal_all();
  expect("after the cut", 0, 0);
  const auto lost = fmt::format("n{}", 1 + (random() % 3));
  cluster.crash(lost);
  expect("after a loss", 1, 1);
  cluster.start(lost);
  expect("after the lost node's return", 2, 0);
  if (cluster.call("n5", "GET", "/work/kept").body != body)
    found.add("pools", "an object is unreadable");
}

}  // namespace dunlin::testkit
