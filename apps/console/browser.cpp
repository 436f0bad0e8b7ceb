#include "apps/console/browser.hpp"

#include "apps/admin/admin_http.hpp"
#include "apps/console/assets.hpp"
#include "runtime/policy/network.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/predicate.hpp>

namespace dunlin::console {

static constexpr auto content_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' "
    "blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for "
    "'script'; trusted-types 'none'; connect-src 'self'";

static void send_asset(const http::exchange_ptr& to, const asset& file) {
  http::response head{200,
                      {{"Content-Type", std::string(file.type)},
                       {"Content-Security-Policy", content_policy},
                       {"Cross-Origin-Opener-Policy", "same-origin"},
                       {"Referrer-Policy", "no-referrer"},
                       {"X-Content-Type-Options", "nosniff"},
                       {"Cache-Control", "no-cache"}},
                      file.bytes.size()};
  to->respond(std::move(head), std::make_shared<const std::string>(file.bytes),
              [to](result<void>) {});
}

std::string host_name_in(const std::string& header) {
  return boost::algorithm::to_lower_copy(header.starts_with('[')
                                             ? header.substr(1, header.find(']') - 1)
                                             : header.substr(0, header.find(':')));
}

/// A foreign site can point its own name at this address, but it cannot use a numeric one.
static bool is_own_host(const std::string& host, const std::vector<std::string>& names) {
  const auto name = host_name_in(host);
  const auto is_it = [&](const std::string& known) {
    return known == "*" || boost::iequals(name, known);
  };
  return is_it("localhost") || policy::network_of(name) || std::ranges::any_of(names, is_it);
}

bool admit_browser(const http::exchange_ptr& exchange, const std::vector<std::string>& names) {
  const auto *host = exchange->request().find("Host"), *origin = exchange->request().find("Origin");
  if (!host || !is_own_host(*host, names))
    assembly::refuse(exchange, 421, "add this host name to console.hosts in the topology file");
  else if (origin && *origin != "http://" + *host && *origin != "https://" + *host)
    assembly::refuse(exchange, 403, "other sites may not call the console");
  else
    return true;
  return false;
}

void serve_asset(const http::exchange_ptr& exchange, const std::string& path) {
  for (const auto& file : assets())
    if (file.path == path) return send_asset(exchange, file);
  assembly::refuse(exchange, 404, "no such path");
}

}  // namespace dunlin::console
