/// VERSION IDS as clients see them: sixteen hexadecimal digits, or "null". Pure.
#pragma once

#include "actors/s3_gateway/target.hpp"
#include "messages/dunlin/v1/stored.pb.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::s3 {

std::string show_version(std::uint64_t id);

/// None: no version has such an id.
std::optional<v1::VersionId> parse_version(std::string_view text);

/// Returns whether any store could have given a version this id.
bool may_be_a_version(std::string_view text);
/// Throws InvalidArgument if the parameter versionId is malformed for every bucket.
void check_version_parameter(const target& where);

/// That of the parameter; none: it is not given. Throws InvalidArgument.
std::optional<v1::VersionId> version_named(const target& where,
                                           std::string_view name = "versionId");

}  // namespace dunlin::s3
