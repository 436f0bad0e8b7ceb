#include "actors/partition_router/router_pool.hpp"

#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>

#include <atomic>

namespace dunlin {

namespace {

/// A router sends commands if it finds that a bucket's rules have not reached all its pieces. It
/// fetches no map for a query to all replicas, and only the first router is sure to have one.
bool suits_any_router(const v1::PartitionQuery& query) {
  return !query.has_get_bucket_rules() && !query.of_replica();
}

class router_pool final : public caf::monitorable_actor {
public:
  router_pool(caf::actor_config& config, std::vector<partition_router_shell> routers)
      : caf::monitorable_actor(config), routers_(std::move(routers)) {}

  void enqueue(caf::mailbox_element_ptr mail, caf::execution_unit* host) override {
    const auto& content = mail->content();
    if (content.match_elements<v1::RoutedQuery>() &&
        suits_any_router(content.get_as<v1::RoutedQuery>(0).query()))
      return routers_[queries_++ % routers_.size()]->enqueue(std::move(mail), host);
    if (content.match_elements<leader_news>() || content.match_elements<v1::ClusterMap>()) {
      const auto news = mail->copy_content_to_message();
      for (std::size_t i = 1; i < routers_.size(); ++i)
        routers_[i]->enqueue(nullptr, caf::make_message_id(), news, host);
    }
    routers_.front()->enqueue(std::move(mail), host);
  }

  void on_destroy() override {
    cleanup(caf::exit_reason::unreachable, nullptr);
    routers_.clear();
  }

private:
  std::vector<partition_router_shell> routers_;
  std::atomic<std::size_t> queries_ = 0;
};

}  // namespace

partition_router_shell pool_routers(caf::actor_system& system,
                                    std::vector<partition_router_shell> routers) {
  if (routers.size() == 1) return routers.front();
  caf::actor_config config;
  return caf::actor_cast<partition_router_shell>(caf::make_actor<router_pool, caf::actor>(
      system.next_actor_id(), system.node(), &system, config, std::move(routers)));
}

}  // namespace dunlin
