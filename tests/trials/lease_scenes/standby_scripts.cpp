#include "actors/partition/machine/key_codec.hpp"
#include "tests/trials/lease_scenes/lease_scripts.hpp"

#include <string>

namespace dunlin::testkit::lease_scripts {

namespace {

bool has_role(standby_world& world, const std::string& region, const std::string& bucket_id,
              v1::StandbyRule::Role role) {
  for (const auto& name : world.nodes_of(region)) {
    v1::BucketRules rules;
    rules.ParseFromString(
        world.state(name, 1)->get(table::settings, keys::bucket(bucket_id)).value_or(""));
    if (rules.standby().role() == role) return true;
  }
  return false;
}

/// A holder that hears of the bucket's move forwards its reads, whatever leases it has. This one
/// hears nothing and goes on renewing, so only a recall can stop it.
void lend_to_deaf_holder(standby_world& world, lease_stage& stage) {
  for (const auto& name : world.nodes_of(first_site))
    world.lose_cache_updates(name, 0.999999);  // A node refuses the fraction 1.
  stage.slow_clocks({stage.holder});
  stage.lend();
}

}  // namespace

void switch_to_standby(standby_world& world, lease_stage& stage) {
  const auto id = world.id_of("work");
  lend_to_deaf_holder(world, stage);
  world.give(first_site, standby_order(ReplicationOrder::SWITCH, "work"), [](const auto&) {});
  stage.read_until([&] { return has_role(world, second_site, id, v1::StandbyRule::OWNER); },
                   "switch to its standby");
  stage.change();
}

// A region that is only cut off may serve old data until it hears of the takeover. The item
// therefore changes only after that.
void promote_standby(standby_world& world, lease_stage& stage) {
  const auto id = world.id_of("work");
  world.cut_apart();
  world.must(second_site, standby_order(ReplicationOrder::PROMOTE, "work"));
  lend_to_deaf_holder(world, stage);
  world.network().heal_all();
  stage.read_until([&] { return has_role(world, first_site, id, v1::StandbyRule::STRANDED); },
                   "tell the former owner of the takeover");
  stage.change();
}

}  // namespace dunlin::testkit::lease_scripts
