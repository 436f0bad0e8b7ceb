/// FOREIGN VERSIONS: an imported version keeps the id that it had in the other store. Partitions
/// know versions by their own ids only, so the gateway translates (docs/decisions/0073).
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

/// Returns the id that clients know an ObjectRecord or a ListedObject by.
std::string shown_version(const context& c, std::uint64_t own, const std::string& foreign);
template <class Version>
std::string shown_version(const context& c, const Version& version) {
  return shown_version(c, version.version(), version.foreign_version());
}
/// The same for a version of the request's object, when only its own id is at hand.
task<std::string> look_up_shown_version(context& c, std::uint64_t own);

/// Returns the partition's id for the one that a client has given, or nothing if that is malformed.
/// If the key has no such version, it returns an id that no version has, above all others.
task<std::optional<v1::VersionId>> resolve_version(context& c, std::string key, std::string text);

/// Resolves the parameter versionId, if it is given. Throws InvalidArgument.
task<std::optional<v1::VersionId>> requested_version(context& c);

}  // namespace dunlin::s3
