#include "apps/worlds/simulated_admin.hpp"

#include "apps/admin/local_exchange.hpp"
#include "apps/admin/routes.hpp"
#include "apps/assembly/proto_json.hpp"

#include <boost/json.hpp>

namespace dunlin::worlds {

namespace {

/// The cluster must take this order itself, because it suspends the check of Raft's invariants.
s3_answer recover_through(testkit::virtual_cluster& cluster, const node_id& node,
                          const std::string& body) {
  v1::RecoveryOrder order;
  assembly::read_object(boost::json::parse(body), order);
  const auto plan = cluster.recover(node, {order.lost().begin(), order.lost().end()});
  return {200, {}, boost::json::serialize(assembly::to_object(plan))};
}

}  // namespace

void post_to_simulated(testkit::virtual_cluster& cluster, const topology::cluster& region,
                       const node_id& node, const std::string& path, std::string body,
                       std::function<void(s3_answer)> done) {
  if (!cluster.runs(node) || cluster.is_paused(node)) return done({});
  if (path == "/recover") return done(recover_through(cluster, node, body));
  auto options = std::make_shared<assembly::admin_options>();
  options->tokens = [all = cluster.tokens(node)] { return all; };
  options->fixed.name = node;
  options->topology = region;
  options->balance.router = cluster.parts(node).router;
  options->steward = cluster.roles(node).find<steward_actor>("steward");
  options->roles = cluster.roles(node);
  options->envoy = cluster.envoy(node);
  options->porter = cluster.porter(node);
  http::request head{
      "POST", path, {{"Authorization", "Bearer " + cluster.tokens(node).front()}}, body.size()};
  static metrics unused;
  assembly::dispatch(cluster.time().system(), unused, options,
                     std::make_shared<assembly::local_exchange>(
                         std::move(head), std::move(body),
                         [done = std::move(done)](int status, const std::string& text) {
                           done({status, {}, text});
                         }));
}

}  // namespace dunlin::worlds
