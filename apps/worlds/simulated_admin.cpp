#include "apps/worlds/simulated_admin.hpp"

#include "apps/admin/routes.hpp"
#include "apps/assembly/proto_json.hpp"

#include <boost/json.hpp>

namespace dunlin::worlds {

namespace {

/// The admin API answers each request in one piece.
class posted final : public http::exchange {
public:
  posted(http::request head, std::string body, std::function<void(s3_answer)> done)
      : head_{std::move(head)}, body_{std::move(body)}, done_{std::move(done)} {}

  const http::request& request() const override { return head_; }
  void read(std::size_t size, std::function<void(result<std::string>)> done) override {
    auto piece = body_.substr(offset_, size);
    offset_ += piece.size();
    done(std::move(piece));
  }
  void respond(http::response head, buffer body, std::function<void(result<void>)> done) override {
    done_({head.status, std::move(head.headers), *body});
    done({});
  }
  void write(buffer, std::function<void(result<void>)> done) override { done(ec::unsupported); }
  void cut() override { done_({}); }

private:
  http::request head_;
  std::string body_;
  std::size_t offset_ = 0;
  std::function<void(s3_answer)> done_;
};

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
                     std::make_shared<posted>(std::move(head), std::move(body), std::move(done)));
}

}  // namespace dunlin::worlds
