#include "apps/testkit/faults/renewer.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

renewer::renewer(virtual_cluster& cluster)
    : cluster_{cluster},
      random_{cluster.seed() * 69069 + 17},
      authorities_{cluster.topology().options.name} {}

void renewer::equip() {
  for (const auto& name : cluster_.nodes()) {
    if (!equipped_.insert(name).second) continue;
    give_bundle(name);
    cluster_.identity(name).on_stranger([this, name](const node_id& peer, std::string_view shown) {
      if (shown == cluster_.identity(peer).certificate())
        mistakes_.push_back(fmt::format("{} refuses the certificate of {}", name, peer));
    });
  }
}

void renewer::work() {
  if (!behind_.empty()) {
    const auto place = static_cast<std::ptrdiff_t>(random_() % behind_.size());
    return give_bundle(*std::next(behind_.begin(), place));
  }
  if (step_ != crypto::ca_step::none || random_() % 4 == 0) return take_step();
  const auto all = cluster_.nodes();
  ++counts_["renew_certificate"];
  give_bundle(all[random_() % all.size()]);
}

void renewer::give_bundle(const node_id& name) {
  cluster_.tell(fmt::format("ORDER {} gets a bundle of {}", name, authorities_.issuer));
  cluster_.identity(name).renew(authorities_.issuer, authorities_.other);
  behind_.erase(node_id{name});
}

void renewer::take_step() {
  step_ = crypto::after(step_);
  authorities_ = crypto::at_step(step_, authorities_, [this] { return authorities_.issuer + "'"; });
  if (step_ == crypto::ca_step::none)
    ++counts_["renew_ca"];
  else
    behind_ = equipped_;
}

}  // namespace dunlin::testkit
