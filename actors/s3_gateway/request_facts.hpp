/// REQUEST FACTS: what conditions and variables of policies can ask of a request.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "runtime/policy/variables.hpp"

#include <string>
#include <vector>

namespace dunlin::s3 {

/// Facts that only a verb knows, from its body: condition keys in lower case, perhaps several
/// times.
using further_facts = std::vector<parameter>;

/// Refers to both. Further facts hide others of their key.
policy::facts facts_of(const context& c, const further_facts& further);

/// Of the tags that a request is about to set.
further_facts facts_of_tags(const google::protobuf::RepeatedPtrField<v1::Header>& tags);
further_facts facts_of_retention(const v1::Retention& wanted, std::int64_t now_ms);

/// What tells a user, role or policy from a later one of its name. `prefix`: "AIDA" and its kin.
std::string unique_id(std::string_view prefix, std::string_view name, std::int64_t created_ms);
std::string unique_id(const v1::UserRecord& of);

/// Of who has signed, as GetCallerIdentity tells them.
std::string caller_arn(const context& c);
std::string caller_id(const context& c);

}  // namespace dunlin::s3
