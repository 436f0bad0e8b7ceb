/// REQUEST FACTS: describes a client's request to runtime/policy/facts.hpp.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "runtime/policy/facts.hpp"
#include "runtime/policy/variables.hpp"

#include <string>

namespace dunlin::s3 {

/// Facts that only a verb knows, for example from its body.
using further_facts = policy::fact_list;

/// Refers to both. Further facts hide others of their key. A lookup throws AccessDenied if it is
/// about a claim that the session could not carry.
policy::facts facts_of(const context& c, const further_facts& further);

/// Whether the request adds to an upload, or completes it.
bool continues_upload(const context& c);
/// Returns what the request says about the object that it writes.
further_facts facts_of_new_object(const context& c);
/// Returns the same for a request that continues this upload.
further_facts facts_of_upload(const context& c, const v1::UploadRecord& upload);

/// Of who has signed, as GetCallerIdentity tells them.
std::string caller_arn(const context& c);
std::string caller_id(const context& c);

}  // namespace dunlin::s3
