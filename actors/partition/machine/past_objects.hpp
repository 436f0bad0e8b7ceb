/// PAST OBJECTS: what the keys of a bucket without versions held at a time within the history
/// (docs/decisions/0099). Internal to the machine.
#pragma once

#include "actors/partition/machine/versions.hpp"

namespace dunlin::machine {

/// Returns whether the history can show that time. Call find_past() and past_parts() only then.
bool shows_past(const context& at, std::string_view bucket_id, std::int64_t time_ms);

/// Returns the key's object of that time. Its `row` names the place of its body in table::bodies.
std::optional<current_object> find_past(const context& at, object_name name, std::int64_t time_ms);
std::vector<v1::PartRecord> past_parts(const context& at, const std::string& upload,
                                       std::int64_t time_ms);

status::Status list_past_parts(const context& at, const v1::ListParts& query,
                               v1::QueryReply& reply);
/// Answers ListObjects.changed_after_ms from that row of table::objects on.
status::Status list_changes(const context& at, const v1::ListObjects& query,
                            const std::string& from, v1::QueryReply& reply);

}  // namespace dunlin::machine
