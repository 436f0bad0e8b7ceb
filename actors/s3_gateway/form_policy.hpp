/// FORM POLICY: what the signer of a form lets a browser upload. Pure.
#pragma once

#include "actors/s3_gateway/form_data.hpp"

#include <cstdint>
#include <string_view>

namespace dunlin::s3 {

/// Of the file; both are included.
struct length_range {
  std::uint64_t least = 0, most = UINT64_MAX;
};

/// Holds the fields against their own field "policy". Throws InvalidPolicyDocument, or AccessDenied
/// if it has expired, a condition fails, or a field has none.
length_range judge_form(const form_fields& form, std::string_view bucket, std::int64_t now_ms);

}  // namespace dunlin::s3
