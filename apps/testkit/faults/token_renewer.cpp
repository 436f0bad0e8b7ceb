#include "apps/testkit/faults/token_renewer.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>

namespace dunlin::testkit {

token_renewer::token_renewer(virtual_cluster& cluster)
    : cluster_{cluster},
      random_{cluster.seed() * 48271 + 29},
      token_{cluster.tokens(cluster.nodes().front()).front()} {}

void token_renewer::work() {
  if (!behind_.empty())
    behind_.erase(
        std::next(behind_.begin(), static_cast<std::ptrdiff_t>(random_() % behind_.size())));
  else if (random_() % 6 == 0)
    renew();
  show_files();
}

void token_renewer::finish() {
  behind_.clear();
  show_files();
}

void token_renewer::renew() {
  using std::chrono::seconds;
  // After a theft; one that ends while the files are on their way; the default.
  constexpr std::array overlaps{seconds{0}, seconds{3}, seconds{900}};
  const auto overlap = overlaps.at(random_() % overlaps.size());
  former_ = std::exchange(token_, fmt::format("token {}", ++counts_["renew_token"]));
  former_until_ = cluster_.time().now() + overlap;
  cluster_.tell(fmt::format("ORDER {} is made; the former counts {} s", token_, overlap.count()));
  const auto all = cluster_.nodes();
  behind_ = {all.begin(), all.end()};
}

void token_renewer::show_files() {
  std::vector counting{token_};
  if (cluster_.time().now() < former_until_) counting.push_back(former_);
  for (const auto& name : cluster_.nodes())
    if (!behind_.contains(name)) cluster_.tokens(name) = counting;
}

}  // namespace dunlin::testkit
