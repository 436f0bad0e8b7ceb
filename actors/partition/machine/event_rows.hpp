/// EVENT ROWS: the events that wait in a partition, with their index and their counts
/// (docs/decisions/0049). Internal to the machine and its modules.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/events/rules.hpp"

namespace dunlin::machine {

/// An event lies under a key of its bucket, and moves with that key. Each partition builds its own
/// index, whose keys are a target and a position, and whose values are the keys of the events.
inline constexpr table event_table{32}, event_index{33};

inline std::string event_index_of(const std::string& target) { return target + '\0'; }
/// Adds the backlog if there is none.
v1::EventBacklog& backlog_of(context& at, const std::string& target);
bool refuses_events(const context& at, std::string_view target);

/// Stores the event under the key `place`. If it is dropped, the bucket's notice counts it instead.
void add_event(context& at, std::string_view place, events::Event event);

std::optional<events::Event> find_event(const context& at, std::string_view row);
void store_event(context& at, std::string_view place, const events::Event& event);
/// These two keep the index and the counts right. A row must be erased before it is put again.
void put_event_row(context& at, const std::string& row, std::string_view value);
std::optional<events::Event> erase_event_row(context& at, const std::string& row);

}  // namespace dunlin::machine
