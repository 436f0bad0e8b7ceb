/// GetAccessKeyLastUsed (docs/audit.md).
#pragma once

#include "actors/management/call.hpp"

namespace dunlin::iam {

/// Returns the stored name of the user whose key AccessKeyId names. For any other key it returns
/// a name that no user has, so that a caller without the right learns nothing.
task<std::string> owner_of_key(call& at);
task<void> get_access_key_last_used(call& at);

}  // namespace dunlin::iam
