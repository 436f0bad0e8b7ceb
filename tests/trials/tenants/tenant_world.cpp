#include "tests/trials/tenants/tenant_world.hpp"

#include "actors/s3_gateway/target.hpp"
#include "tests/trials/role_orders.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

static virtual_cluster::answer until_done(virtual_cluster& in, const std::string& what,
                                          const std::function<virtual_cluster::answer()>& call) {
  for (int attempt = 1;; ++attempt, in.time().run_for(500ms)) {
    auto said = call();
    if (said.status / 100 == 2) return said;
    if (attempt == 20)
      throw std::runtime_error{fmt::format("{} answers {} {}", what, said.status, said.body)};
  }
}

TenantOrder tenant_order(TenantOrder::Action what, const std::string& tenant) {
  TenantOrder order;
  order.set_action(what);
  order.set_tenant(tenant);
  return order;
}

std::string element_of(const std::string& xml, const std::string& name) {
  const auto begin = xml.find("<" + name + ">");
  if (begin == std::string::npos) return {};
  const auto rest = xml.substr(begin + name.size() + 2);
  return rest.substr(0, rest.find('<'));
}

std::string allowing(const std::string& statement) {
  return R"({"Version": "2012-10-17", "Statement": {"Effect": "Allow", )" + statement + "}}";
}

void tenant_world::give_tenants(const node_id& through, const TenantOrder& what,
                                const std::function<void(const TenantReport&)>& done) {
  order_role(*this,
             runs(through) ? roles(through).find<tenants::desk_actor>("tenant manager")
                           : tenants::desk_actor(),
             what, TenantReport(), done);
}

TenantReport tenant_world::ask_tenants(const TenantOrder& what, const std::string& region) {
  for (int attempt = 1;; ++attempt, time().run_for(500ms)) {
    auto said = wait_for_callback<TenantReport>(
        *this, [&](auto done) { give_tenants(running_node(region), what, done); });
    if (!said.for_now() || attempt == 10) return said;
  }
}

TenantReport tenant_world::must_tenants(const TenantOrder& what, const std::string& region) {
  auto said = ask_tenants(what, region);
  if (!said.refusal().empty() || !said.missing().empty())
    throw std::runtime_error{fmt::format("{}{}", said.refusal(), fmt::join(said.missing(), "; "))};
  return said;
}

std::map<std::string, std::uint64_t> tenant_world::recorded_requests() {
  std::map<std::string, std::uint64_t> all;
  auto order = tenant_order(TenantOrder::USAGE);
  order.set_from("1970-01-01");
  for (const auto& region : {first_site, second_site})
    for (const auto report = must_tenants(order, region); const auto& line : report.lines())
      all[line.bucket() + " " + line.item()] += line.requests();
  return all;
}

virtual_cluster::answer tenant_world::call_iam(credentials who, const std::string& action,
                                               const iam_form& form) {
  who.service = action.starts_with("AssumeRole") || action == "GetCallerIdentity" ||
                        action == "GetSessionToken" || action == "GetFederationToken"
                    ? "sts"
                    : "iam";
  auto body = "Action=" + action;
  for (const auto& [name, value] : form)
    body += fmt::format("&{}={}", name, s3::percent_encode(value, false));
  return as(who, first_site, "POST", "/", body,
            {{"Content-Type", "application/x-www-form-urlencoded"}});
}

std::string tenant_world::must_iam(const credentials& who, const std::string& action,
                                   const iam_form& form) {
  return until_done(*this, action, [&] { return call_iam(who, action, form); }).body;
}

virtual_cluster::answer tenant_world::must_as(const credentials& who, const std::string& method,
                                              const std::string& target, const std::string& body,
                                              const std::vector<http::header>& headers) {
  return until_done(*this, method + " " + target,
                    [&] { return as(who, first_site, method, target, body, headers); });
}

customer tenant_world::add_customer(const std::string& name, const std::string& region) {
  customer made{std::string(accounts::default_id), "of-" + name, region, root()};
  if (name != "default") {
    const auto said = must_tenants(tenant_order(TenantOrder::CREATE, name));
    made.account = said.tenants(0).tenant().account();
    made.root = {said.access_key(), said.secret_key()};
  }
  must_iam(made.root, "CreateUser", {{"UserName", "alice"}});
  const auto key = must_iam(made.root, "CreateAccessKey", {{"UserName", "alice"}});
  made.alice = {element_of(key, "AccessKeyId"), element_of(key, "SecretAccessKey")};
  must_as(made.root, "PUT", "/" + made.bucket,
          "<CreateBucketConfiguration><LocationConstraint>" + region +
              "</LocationConstraint></CreateBucketConfiguration>");
  must_as(made.root, "PUT", "/" + made.bucket + "/data", "hidden " + made.bucket);
  allow_alice(made, false);
  return made;
}

void tenant_world::allow_alice(const customer& of, bool everywhere) {
  const auto resource = everywhere ? "*" : "arn:aws:s3:::" + of.bucket + "*";
  must_iam(
      of.root, "PutUserPolicy",
      {{"UserName", "alice"},
       {"PolicyName", "own"},
       {"PolicyDocument", allowing(fmt::format(R"("Action": "*", "Resource": "{}")", resource))}});
}

void tenant_world::share_bucket(const customer& of, const std::vector<std::string>& principals) {
  const auto document =
      allowing(fmt::format(R"("Action": "s3:*", "Resource": "*", "Principal": {{"AWS": ["{}"]}})",
                           fmt::join(principals, R"(", ")")));
  must_as(of.root, "PUT", "/" + of.bucket + "?policy=", document);
}

}  // namespace dunlin::testkit
