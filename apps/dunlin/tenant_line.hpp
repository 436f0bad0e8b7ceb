/// What `dunlin tenant` and `dunlin usage` share.
#pragma once

#include "apps/dunlin/poll.hpp"
#include "messages/tenants/tenant_orders.pb.h"

namespace dunlin::commands {

/// Repeats what is refused only for now. If no node can be asked, that is the report's refusal.
tenants::TenantReport ask_about_tenants(const topology::cluster& of, http::call call);

std::string show_money(std::uint64_t micros);

}  // namespace dunlin::commands
