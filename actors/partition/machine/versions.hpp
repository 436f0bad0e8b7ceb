/// VERSIONS: the rows of one key, newest first (docs/decisions/0021). Without rules a bucket has
/// one a key, the null version. Internal to the machine.
#pragma once

#include "actors/partition/machine/commands.hpp"

namespace dunlin::machine {

/// A key of a bucket.
struct object_name {
  std::string_view bucket_id, key;
};

/// Of a bucket that was never given any: versioning NEVER, no lock.
v1::BucketRules rules_of(const context& at, std::string_view bucket_id);
void store_rules(context& at, std::string_view bucket_id, v1::BucketRules rules);
/// Whether the version would get a default retention during a jump of the clocks. Neither time can
/// start it: one may make it last for years, and the other may end it before it begins.
bool lacks_time_for_lock(const context& at, const v1::BucketRules::Lock& lock,
                         const v1::ObjectRecord& record);
void retain_by_default(const context& at, const v1::BucketRules::Lock& lock,
                       v1::ObjectRecord& record);

/// Also a delete marker.
std::optional<current_object> find_newest(const context& at, object_name name);
std::optional<current_object> find_version(const context& at, object_name name,
                                           const v1::VersionId& wanted);

/// `newest`, unless it is a delete marker.
std::optional<current_object> as_object(std::optional<current_object> newest);

/// Computes ListedObject.fingerprint. It is in listing.cpp.
std::uint64_t fingerprint_of(const v1::ObjectRecord& record);

std::uint64_t place_of(const v1::ObjectRecord& record);
/// Where the null version is or was; 0: there is none.
std::uint64_t null_place_of(const v1::ObjectRecord& newest);

/// Takes the tick for a version of that time above `newest`. It leaves places free between the two,
/// for replicas that arrive late (docs/decisions/0063).
std::uint64_t next_place(context& at, const std::optional<current_object>& newest,
                         std::int64_t time_ms);

/// Makes `record` the newest version, at a new tick, and announces it. It takes the place of the
/// null version unless versioning is enabled. Answers with it.
v1::CommandReply add_version(context& at, object_name name, v1::ObjectRecord record,
                             const std::optional<current_object>& newest,
                             const v1::BucketRules& rules);

/// The same of one that keeps its place, its id and its time, and replaces none. It goes below any
/// newer versions. ALREADY_EXISTS: the key has a version of that id.
v1::CommandReply add_former_version(context& at, object_name name, v1::ObjectRecord record);

class notifier;
/// Hides the key, or removes its object if the bucket has no versions. It is in removals.cpp.
v1::Removal remove_key(context& at, object_name name, const v1::BucketRules& rules,
                       const notifier& notes);

/// For good. If it was the newest, the one before it is the key's object again.
void drop_version(context& at, object_name name, const current_object& old);
/// The same, with fewer reads, in a bucket without versions.
void drop_only_version(context& at, object_name name, const current_object& old);

/// Stores a version that was changed, at a new tick; caches hear of the newest only.
v1::CommandReply rewrite_version(context& at, object_name name, current_object changed,
                                 const partial_change& only = {});

std::optional<current_object> find_at(const context& at, object_name name, std::uint64_t place);
/// Gives a version other pages with the same bytes. The former ones become garbage.
void replace_pages(context& at, object_name name, current_object version, const v1::Layout& pages);

v1::GetObject::Pages page_range_of(const v1::PageRun& run);
/// Runs that noncurrent versions of the key name and that may share pages with the range, in order.
v1::Layout noncurrent_pages(const context& at, object_name name, const v1::GetObject::Pages& range);

}  // namespace dunlin::machine
