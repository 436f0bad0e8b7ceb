#include "apps/embedded/include/dunlin/cluster.hpp"

#include "apps/embedded/local_cluster.hpp"

namespace dunlin {

struct cluster::parts : embedded::local_cluster {
  explicit parts(const cluster_options& wish) : local_cluster{{wish.nodes}, wish.folder} {
    wait_if_quorate();
  }
};

cluster::cluster(cluster_options options) : parts_(std::make_unique<parts>(options)) {}
cluster::cluster(cluster&&) noexcept = default;
cluster& cluster::operator=(cluster&&) noexcept = default;
cluster::~cluster() = default;

std::string cluster::endpoint(int node) const { return parts_->endpoint(node); }
std::string cluster::access_key() const { return parts_->keys.access_key; }
std::string cluster::secret_key() const { return parts_->keys.secret_key; }

void cluster::stop(int node) { parts_->stop(node); }

void cluster::start(int node) {
  parts_->start(node);
  parts_->wait_if_quorate();
}

}  // namespace dunlin
