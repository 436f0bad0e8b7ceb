/// LIMITED KEYS: access keys with a policy or an expiry of their own (docs/decisions/0073).
#pragma once

#include "actors/management/actions.hpp"

namespace dunlin::iam {

/// Adds CreateLimitedAccessKey and ImportAccessKey.
void add_limited_key_actions(std::vector<action>& all);

/// Throws AccessDenied if a limited key has signed, and the action could lead beyond its limits.
void expect_open_to_key(const call& at, const action& chosen);

void write_limits(s3::xml_writer& xml, const v1::AccessKeyRecord& key);

}  // namespace dunlin::iam
