/// PAST OBJECTS: what the keys of a bucket without versions held at a time within the history
/// (docs/decisions/0099). Internal to the machine.
#pragma once

#include "actors/partition/machine/versions.hpp"

namespace dunlin::machine {

/// The next two need this.
bool shows_past(const context& at, std::string_view bucket_id, std::int64_t time_ms);

/// Its row is the one under which its body lies now.
std::optional<current_object> find_past(const context& at, object_name name, std::int64_t time_ms);
std::vector<v1::PartRecord> past_parts(const context& at, const std::string& upload,
                                       std::int64_t time_ms);

status::Status list_past_parts(const context& at, const v1::ListParts& query,
                               v1::QueryReply& reply);
/// Answers ListObjects.changed_after_ms from that row of table::objects on.
status::Status list_changes(const context& at, const v1::ListObjects& query,
                            const std::string& from, v1::QueryReply& reply);

}  // namespace dunlin::machine
