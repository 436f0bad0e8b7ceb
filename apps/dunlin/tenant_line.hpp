/// `dunlin tenant` and `dunlin usage` share these functions.
#pragma once

#include "apps/dunlin/poll.hpp"
#include "messages/tenants/tenant_orders.pb.h"

namespace dunlin::commands {

/// Retries after a temporary refusal. If no node answers, the report's refusal says so.
tenants::TenantReport ask_about_tenants(const topology::cluster& of, http::call call);

std::string show_money(std::uint64_t micros);

}  // namespace dunlin::commands
