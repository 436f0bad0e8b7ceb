/// `dunlin tenant` and `dunlin usage` share these definitions.
#pragma once

#include "apps/dunlin/order_client.hpp"
#include "messages/tenants/tenant_orders.pb.h"

namespace dunlin::commands {

constexpr std::chrono::seconds tenant_patience{10};

std::string show_money(std::uint64_t micros);

}  // namespace dunlin::commands
