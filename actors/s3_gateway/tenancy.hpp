/// TENANCY: what tenants add to a request besides policies: suspension, endpoints, shares, space
/// limits and usage records (docs/decisions/0052).
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

/// Returns false if the client has come through the endpoint of another account.
bool is_reachable(const context& c, std::string_view account);

/// Returns null unless the account exists and is active.
task<tenants::tenant_ptr> active_tenant(context& c, std::string account);
/// Throws AccessDenied, without a reason, unless the bucket's account is active.
task<tenants::tenant_ptr> tenant_of_bucket(context& c);

/// Waits for the caller's turn. An anonymous request must have its bucket. Throws SlowDown.
task<void> await_turn(context& c);

/// Throws QuotaExceeded if the bucket's tenant has reached its space limit.
task<void> expect_space(context& c);

/// Returns what is to be recorded for a request that this region has answered, without its bytes.
std::optional<tenants::metered_call> call_to_record(const context& c,
                                                    const std::optional<failure>& met);

/// Returns how a user is shown to the members of an account. Others are known only by their
/// account.
std::string shown_user(std::string_view stored, std::string_view to_account);

}  // namespace dunlin::s3
