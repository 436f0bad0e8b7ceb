#include "apps/assembly/node_roster.hpp"

#include "apps/assembly/nodes_status.hpp"
#include "runtime/topology/describe.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::assembly {

std::vector<topology::node> node_roster::all() const {
  const auto lock = std::scoped_lock{guard_};
  auto present = nodes_;
  std::erase_if(present, [&](const auto& one) { return removed_.contains(one.name); });
  return present;
}

std::optional<topology::node> node_roster::find(const node_id& name) const {
  const auto lock = std::scoped_lock{guard_};
  const auto found = std::ranges::find(nodes_, name, &topology::node::name);
  return found == nodes_.end() ? std::nullopt : std::optional{*found};
}

bool node_roster::is_removed(const node_id& name) const {
  const auto lock = std::scoped_lock{guard_};
  return removed_.contains(name);
}

bool node_roster::is_spare(const node_id& name) const {
  const auto lock = std::scoped_lock{guard_};
  if (mapped_.contains(name) && !resting_.contains(name)) return false;
  const auto found = std::ranges::find(nodes_, name, &topology::node::name);
  return found != nodes_.end() && !found->pool.empty();
}

std::vector<node_id> node_roster::queues() const {
  const auto lock = std::scoped_lock{guard_};
  std::vector<node_id> serving, resting;
  for (const auto& one : nodes_)
    if (one.roles.contains(topology::role::queue) && !removed_.contains(one.name))
      (resting_.contains(one.name) ? resting : serving).push_back(one.name);
  return serving.empty() ? resting : serving;
}

result<bool> node_roster::join(const topology::node& node) {
  const auto lock = std::scoped_lock{guard_};
  if (const auto known = std::ranges::find(nodes_, node.name, &topology::node::name);
      known != nodes_.end())
    return described(*known) == described(node) ? result<bool>{false} : result<bool>{ec::refused};
  for (const auto which : node.roles)
    if (which != topology::role::access && which != topology::role::balancer) return ec::refused;
  nodes_.push_back(node);
  return true;
}

std::vector<topology::node> node_roster::follow(const v1::ClusterMap& map) {
  const auto lock = std::scoped_lock{guard_};
  auto before = std::exchange(mapped_, {});
  resting_.clear();
  std::vector<topology::node> news;
  for (const auto& member : map.members()) {
    const auto& name = member.name();
    mapped_[name] = member.about();
    const auto was = before.extract(name);
    const auto is_back = removed_.erase(name) > 0 && was.empty();
    if (member.state() == v1::Member::REMOVED) removed_.insert(name);
    if (member.state() != v1::Member::SERVING) resting_.insert(name);
    auto said = parse_node(member.about());
    if (!said || said->name != name) continue;
    auto known = std::ranges::find(nodes_, name, &topology::node::name);
    if (known == nodes_.end() && member.state() == v1::Member::REMOVED) continue;
    if (known == nodes_.end())
      known = nodes_.insert(known, news.emplace_back(*said));
    else if (is_back || (!was.empty() && was.mapped() != member.about()))
      *known = news.emplace_back(*said);
    known->rack = member.rack();
    known->zone = member.zone();
    known->pool = member.pool();
    known->labels.assign(member.labels().begin(), member.labels().end());
    known->weight = member.weight();
  }
  for (const auto& [name, about] : before)
    removed_.insert(name);
  return news;
}

}  // namespace dunlin::assembly
