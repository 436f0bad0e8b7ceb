/// DIRECTORY: what regions share (docs/decisions/0029). The home's own rows are the directory, and
/// it logs which of them change; every other region has a copy in its rows. Internal to the
/// machine.
#pragma once

#include "actors/partition/machine/commands.hpp"
#include "messages/world.hpp"

namespace dunlin::machine {

/// Here, and not just named: other states take no commands.
inline bool is_served(const v1::BucketRecord& bucket) {
  return bucket.state() == v1::BucketRecord::ACTIVE || bucket.state() == v1::BucketRecord::DELETING;
}

inline bool changes_identities(const v1::Command& command) {
  return command.body_case() >= v1::Command::kCreateUser &&
         command.body_case() <= v1::Command::kChangeTenant;
}

// tenants.cpp
v1::CommandReply apply(context& at, const v1::ChangeTenant& command);
/// Such a bucket must never pass to the default account.
bool lacks_its_tenant(const context& at, const v1::BucketRecord& bucket);

// root.cpp
void note_tenants_in_map(context& at);

// users.cpp
bool owns_buckets(const context& at, std::string_view user);

// world.cpp
v1::CommandReply apply(context& at, const v1::WorldCommand& command);
status::Status answer(const context& at, const v1::WorldQuery& query, v1::QueryReply& reply);

/// None: the cluster stands alone.
std::optional<v1::WorldState> find_world(const context& at);
void store_world(context& at, const v1::WorldState& state);
void forget_world(context& at);
/// Stores the state at the home, and logs the change for the other regions.
v1::CommandReply publish_world(context& at, const v1::WorldState& state);
v1::Region* region_named(v1::WorldState& state, const std::string& name);
void set_state(const context& at, v1::Region& region, v1::Region::State to);
inline bool is_home(const v1::WorldState& state) { return state.world().home() == state.self(); }
bool follows_a_home(const context& at);
/// It would change users or policies where they are only copies.
bool is_for_the_home(const context& at, const v1::Command& command);

// succession.cpp
/// Trust policies tell users apart by the home's ticks, so those never repeat or run backwards.
void rise_above_former_home(context& at);
v1::CommandReply name_successor(context& at, v1::WorldState state, const std::string& name);
v1::CommandReply promote(context& at, v1::WorldState state, const v1::WorldCommand::Promote& wish);
v1::CommandReply adopt(context& at, v1::WorldState state, const v1::World& newer);
/// The command would change a directory that the successor may have copied already.
bool meets_succession(const context& at, const v1::Command& command);

// directory_log.cpp: the home's side
/// Does nothing anywhere else.
void note_change(context& at, v1::DirectoryItem::Kind kind, std::string_view key);
void erase_changes(context& at, std::uint64_t last_sequence);
v1::DirectoryPage page_from(const context& at, const v1::DirectoryPlace& from);
/// Sentences; none: both clusters can be one.
std::vector<std::string> clashes_of(const context& at, const v1::DirectoryItem& item);
v1::CommandReply take_over(context& at, const v1::Region& from,
                           const v1::WorldCommand::Import& all);
v1::CommandReply claim(context& at, const v1::BucketRecord& bucket);
v1::CommandReply release(context& at, const v1::BucketRecord& bucket);
/// Adds a row that says where the bucket is.
void store_elsewhere(context& at, const v1::BucketRecord& bucket);

// directory_copy.cpp: the others' side
v1::CommandReply copy(context& at, v1::WorldState state, const v1::DirectoryPage& page);
v1::CommandReply settle(context& at, const v1::WorldCommand::Settle& outcome);
v1::CommandReply leave(context& at);
/// Afterwards each trust policy means the users who have its names now.
void forget_home_ticks(context& at);
/// For a home that becomes a follower: its own rows are its first copy.
void turn_into_copy(context& at);
/// For a follower that becomes the home: decides the open claims, and drops the rows of names.
void turn_into_directory(context& at, const std::string& self);
/// Unless this cluster has a bucket of that name, its row is what the copy says.
void show_name(context& at, const std::string& name);
void list_unsettled(const context& at, const v1::WorldState& state, const std::string& after,
                    v1::WorldReply& to);

}  // namespace dunlin::machine
