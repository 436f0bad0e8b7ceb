#include "runtime/identity/flaws.hpp"

#include "runtime/ldap/directory.hpp"
#include "runtime/oidc/code_flow.hpp"
#include "runtime/sockets/tls_context.hpp"

namespace dunlin::identity {

std::vector<std::string> flaws_of(const topology::settings& of, const topology::node& self) {
  const auto& directory = of.sections.get<topology::directory_settings>();
  auto all = ldap::flaws_of(directory);
  const auto expect_ca = [&](const std::string& key, const std::string& file) {
    if (!file.empty() && !sockets::client_context("localhost", file))
      all.push_back(key + " " + file + " is missing, unreadable or not a PEM certificate");
  };
  expect_ca("ldap.ca_file", directory.ca_file);
  expect_ca("sign_in.provider_ca_file",
            of.sections.get<topology::sign_in_settings>().provider_ca_file);
  for (const auto& one : of.oidc) {
    try {
      if (self.console) oidc::client_secret(one);
    } catch (const std::runtime_error& why) {
      all.emplace_back(why.what());
    }
  }
  return all;
}

}  // namespace dunlin::identity
