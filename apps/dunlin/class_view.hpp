/// CLASS VIEW: what a class manager reports, for people. Pure.
#pragma once

#include "messages/classes/orders.pb.h"

namespace dunlin::commands {

/// Adds a further page of the same order.
void add_page(classes::ClassReport& all, classes::ClassReport page);
std::uint64_t pending_bytes(const classes::ClassReport& report);
std::string pinning_text(const classes::ClassReport& report);
std::string class_report_text(const classes::ClassReport& report);

}  // namespace dunlin::commands
