/// BROWSER: what the console and the lab both owe to a browser.
#pragma once

#include "runtime/http/exchange.hpp"

namespace dunlin::console {

/// Refuses the request and returns false if another site has made it. Numeric addresses and
/// localhost need not be among the `names`.
bool admit_browser(const http::exchange_ptr& exchange, const std::vector<std::string>& names);

/// Answers with a file of the pages under the content security policy, or with 404.
void serve_asset(const http::exchange_ptr& exchange, const std::string& path);

/// Returns the name or address in a Host header, without its port.
std::string host_name_in(const std::string& header);

}  // namespace dunlin::console
