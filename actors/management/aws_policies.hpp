/// AWS'S OWN POLICIES that mean something here, by their names. One is stored, as any other, when
/// it is first used.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <span>
#include <string_view>

namespace dunlin::iam {

/// In the order of their stored names.
std::span<const v1::PolicyRecord> aws_policies();
/// Null: there is none of that stored name.
const v1::PolicyRecord* aws_policy(std::string_view stored);

}  // namespace dunlin::iam
