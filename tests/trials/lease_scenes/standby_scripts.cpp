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

}  // namespace

void switch_to_standby(standby_world& world, lease_stage& stage) {
  const auto id = world.id_of("work");
  stage.slow_clocks({stage.holder});
  stage.lend();
  // The holder must not hear that the bucket moves, or it would forward its reads anyway.
  stage.cut_off({stage.holder});
  world.give(first_site, standby_order(ReplicationOrder::SWITCH, "work"), [](const auto&) {});
  stage.read_until([&] { return has_role(world, second_site, id, v1::StandbyRule::OWNER); },
                   "switch to its standby");
  stage.change();
}

// A region that is only cut off may serve old data until it hears of the takeover. The item
// therefore changes only after that.
void promote_standby(standby_world& world, lease_stage& stage) {
  const auto id = world.id_of("work");
  stage.slow_clocks({stage.holder});
  world.cut_apart();
  world.must(second_site, standby_order(ReplicationOrder::PROMOTE, "work"));
  stage.lend();
  stage.flap_until([&] { return has_role(world, first_site, id, v1::StandbyRule::STRANDED); },
                   "tell the former owner of the takeover");
  stage.change();
}

}  // namespace dunlin::testkit::lease_scripts
