/// BILLING: turns stored usage into the priced lines of a report. Pure.
#pragma once

#include "messages/tenants/protocol.hpp"
#include "messages/tenants/tenant_orders.pb.h"

#include <optional>

namespace dunlin::tenants {

/// Dates are written YYYY-MM-DD.
std::optional<std::uint32_t> parse_day(const std::string& text);
std::string show_day(std::uint32_t day);

/// Uses the price list that was in force on the row's day. Each cost is rounded down.
std::vector<UsageLine> lines_of(const DayUsage& row, const v1::Tenant& tenant);

inline constexpr auto csv_heading =
    "day,account,tenant,bucket,plan,item,requests,bytes_in,bytes_out,byte_hours,cost\r\n";
/// An apostrophe precedes a name that a spreadsheet could take for a formula, a number or a date.
std::string csv_row(const UsageLine& line);

}  // namespace dunlin::tenants
