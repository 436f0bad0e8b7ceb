/// ANSWERS: records as IAM shows them.
#pragma once

#include "actors/management/call.hpp"

#include <functional>
#include <map>
#include <string_view>

namespace dunlin::iam {

/// Each as an element of that name.
void write_holder(s3::xml_writer& xml, std::string_view element, const v1::UserRecord& holder);
void write_policy(s3::xml_writer& xml, std::string_view element, const v1::PolicyRecord& policy);
/// With its document, if it has one.
void write_version(s3::xml_writer& xml, std::string_view element, const v1::PolicyVersion& version,
                   bool is_default);
void write_tag(s3::xml_writer& xml, const v1::Header& tag);

/// The members of an element that the caller opened. Without the secret, which is shown once, by
/// who made it.
void write_key(s3::xml_writer& xml, const v1::AccessKeyRecord& key);

using holder_filter = std::function<bool(const v1::UserRecord&)>;
using holder_map = std::map<std::string, v1::UserRecord>;  ///< by stored name
/// Returns all that come behind the stored name `after`, or more than `most`.
task<holder_map> find_holders(call& at, policy::holder kind, holder_filter wanted,
                              std::string after = {}, std::size_t most = SIZE_MAX);
/// The page that is asked for, full unless it is the last, of those that `wanted` takes.
task<void> write_holders(call& at, policy::holder kind, holder_filter wanted);

/// "v1" …
std::string version_id(std::uint32_t version);

}  // namespace dunlin::iam
