// How the directory passes from one home to the next (docs/decisions/0050).
#include "actors/partition/machine/directory.hpp"

#include <algorithm>

namespace dunlin::machine {

namespace {

/// A lost home has used fewer ticks than this since the last user that it passed on.
constexpr std::uint64_t lost_ticks_max = 1ULL << 36U;

bool may_promote(const v1::WorldState& state, const v1::WorldCommand::Promote& wish) {
  const auto& world = state.world();
  if (state.importing() || world.term() != wish.if_term() ||
      !has_joined(find_region(world, state.self())))
    return false;
  if (wish.lost().empty()) return world.successor() == state.self();
  return wish.lost() == (is_home(state) ? world.successor() : world.home());
}

}  // namespace

void rise_above_former_home(context& at) {
  auto highest = at.state.tick();
  at.store.scan(table::users, {}, [&](std::string_view, std::string_view value) {
    const auto user = context::parse<v1::UserRecord>(value);
    highest = std::max({highest, user.home_born(), user.trust_tick()});
    return true;
  });
  at.state.set_tick(highest + lost_ticks_max);
}

bool meets_succession(const context& at, const v1::Command& command) {
  const auto& wish = command.world();
  const auto would_be_lost = changes_identities(command) || command.has_create_bucket() ||
                             command.revival().has_bucket() || command.revival().has_identity() ||
                             wish.has_invite() || wish.has_admit() || wish.has_revoke() ||
                             wish.has_readmit() || wish.has_take_over() || wish.has_claim() ||
                             wish.has_authorities();
  const auto state = would_be_lost ? find_world(at) : std::nullopt;
  return state && is_home(*state) && !state->world().successor().empty();
}

v1::CommandReply name_successor(context& at, v1::WorldState state, const std::string& name) {
  if (name == state.self() || !has_joined(region_named(state, name)))
    return reply(status::NO_SUCH_KEY);
  if (const auto& named = state.world().successor(); !named.empty())
    return reply(named == name ? status::OK : status::IN_USE);
  state.mutable_world()->set_successor(name);
  return publish_world(at, state);
}

v1::CommandReply promote(context& at, v1::WorldState state, const v1::WorldCommand::Promote& wish) {
  if (!may_promote(state, wish)) return reply(status::PRECONDITION_FAILED);
  if (!is_home(state)) {
    turn_into_directory(at, state.self());
    state.clear_place();
  }
  rise_above_former_home(at);
  auto* lost = region_named(state, wish.lost());
  if (lost) set_state(at, *lost, v1::Region::REVOKED);
  auto& world = *state.mutable_world();
  // A successor may have taken the next term without this region hearing of it.
  world.set_term(world.term() + (lost ? 2 : 1));
  world.set_home(state.self());
  world.clear_successor();
  return publish_world(at, state);
}

v1::CommandReply adopt(context& at, v1::WorldState state, const v1::World& newer) {
  if (!supersedes(newer, state.world())) return reply(status::PRECONDITION_FAILED);
  if (newer.home() == state.self() || !has_joined(find_region(newer, newer.home())))
    return reply(status::INVALID);
  const auto was_home = is_home(state);
  if (was_home) {
    erase_changes(at, state.place().sequence());
    state.set_heard_ms(at.state.leader_time_ms());
  }
  *state.mutable_world() = newer;
  state.clear_place();
  store_world(at, state);
  if (was_home) turn_into_copy(at);
  return reply(status::OK, at.next_tick());
}

}  // namespace dunlin::machine
