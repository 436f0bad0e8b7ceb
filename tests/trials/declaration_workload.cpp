#include "tests/trials/declaration_workload.hpp"

#include "runtime/observe/reached.hpp"
#include "runtime/policy/grant.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/declared_keys.hpp"
#include "tests/trials/role_orders.hpp"
#include "tests/trials/settings_workload.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

static constexpr std::array granted_buckets{"work", "mix", "declared"};

declaration_workload::declaration_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() + 9696) {}

virtual_cluster::answer declaration_workload::call_iam(const std::string& form) {
  auto root = cluster_.root();
  root.service = "iam";
  return wait_for_callback<virtual_cluster::answer>(cluster_, [&](const auto& done) {
    cluster_.send_as(root, cluster_.any_access_node(random_), "POST", "/", "",
                     "UserName=declared&Action=" + form, done,
                     {{"Content-Type", "application/x-www-form-urlencoded"}});
  });
}

void declaration_workload::begin() {
  constexpr std::uint64_t seeds_per_use = 3;
  const auto document = plain_text::percent_encoded(policy::grant_document("work", "hand/", true));
  is_active_ =
      random_() % seeds_per_use == 0 && call_iam("CreateUser").status == 200 &&
      call_iam("PutUserPolicy&PolicyName=by-hand&PolicyDocument=" + document).status == 200;
}

void declaration_workload::work() {
  constexpr std::uint64_t looks_per_change = 6, changes_per_removal = 4;
  if (!is_active_ || random_() % looks_per_change != 0) return;
  cluster_settings::SettingsOrder order;
  (*order.mutable_set())["bucket.declared"] = "{}";
  if (random_() % changes_per_removal == 0)
    order.add_unset("user.declared");
  else
    (*order.mutable_set())["user.declared"] =
        fmt::format("{{grants = [{{bucket = '{}', access = 'write', prefix = 'change-{}-'}}]}}",
                    granted_buckets.at(random_() % granted_buckets.size()), ++changes_);
  const auto nodes = cluster_.nodes();
  give_settings_order(cluster_, nodes[random_() % nodes.size()], order, [](const auto& report) {
    if (report.refusal().empty()) DUNLIN_REACHED("declarations.changed");
  });
}

std::string declaration_workload::difference() {
  const auto through = cluster_.any_access_node(random_);
  const auto settings = cluster_.running(through).settings()->get();
  const auto& wanted = settings->sections.get<topology::declarations>();
  if (!wanted.buckets.empty() && cluster_.call(through, "HEAD", "/declared").status != 200)
    return "the declared bucket is missing";
  if (call_iam("GetUserPolicy&PolicyName=by-hand").status != 200)
    return "a policy that was given by hand is gone";
  for (const std::string bucket : granted_buckets) {
    const auto* grant = wanted.users.empty() ? nullptr : &wanted.users.front().grants.front();
    const auto reply =
        call_iam(fmt::format("GetUserPolicy&PolicyName={}{}", policy::grant_mark, bucket));
    if (grant == nullptr || grant->bucket != bucket) {
      if (reply.status != 404) return fmt::format("the grant for {} is not revoked", bucket);
    } else if (!reply.body.contains(grant->prefix.substr(0, grant->prefix.find('/')))) {
      return fmt::format("the grant for {} lacks the prefix {}", bucket, grant->prefix);
    }
  }
  return {};
}

std::vector<std::string> declaration_workload::finish() {
  // A node that has crashed keeps its turn for 20 s, and passes are 10 s apart.
  constexpr auto bound = 45s;
  for (const auto end = cluster_.time().now() + bound; is_active_; cluster_.time().run_for(2s)) {
    const auto found = difference();
    if (found.empty()) break;
    if (cluster_.time().now() > end) return {found};
  }
  return {};
}

}  // namespace dunlin::testkit
