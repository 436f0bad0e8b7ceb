#include "runtime/s3_client/store_address.hpp"

#include "runtime/s3_client/rules.hpp"
#include "runtime/topology/class_rules.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::s3_client {

std::string flaw_of_store(const std::string& name, const v1::ExternalStore& store,
                          const std::string& secret_key, bool insecure) {
  if (auto flaw = topology::flaw_of_class_name(name); !flaw.empty()) return flaw;
  const auto url = bucket_url::parse(store.url());
  const auto origin = url ? topology::parse_url(url->origin) : std::nullopt;
  if (!origin || (store.url() + "/").find("./") != std::string::npos)
    return fmt::format("the URL of a store is {}", bucket_url::form);
  if (!origin->secure && !origin->at.loopback() && !insecure)
    return "plain HTTP would show the data on the network: use https, or give --insecure";
  const auto is_key = [](const std::string& text) {
    return !text.empty() && text.size() <= 256 &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  };
  if (!is_key(store.access_key()) || !is_key(secret_key))
    return "the access key and the secret key each have 1 to 256 printable characters";
  if (!topology::good_name(store.region()))
    return "a region has lower-case letters, digits and dashes";
  if (store.ca_pem().size() > 16U << 10U) return "the CA certificates have at most 16 KiB";
  return {};
}

}  // namespace dunlin::s3_client
