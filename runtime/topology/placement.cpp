// Seed placement: a pure function of the file, so that every node finds the same one.
#include "runtime/topology/topology.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace dunlin::topology {

namespace {

using seats = std::vector<std::uint32_t>;  ///< by place in the list of nodes with the role

std::vector<const node*> of_role(const std::vector<node>& nodes, role wanted) {
  std::vector<const node*> found;
  found.reserve(nodes.size());
  for (const auto& n : nodes)
    if (n.roles.contains(wanted) && n.pool.empty()) found.push_back(&n);
  return found;
}

/// The zone and the rack of each node, as numbers: all that a placement depends on.
struct domains {
  seats zones, racks;
};

domains domains_of(const std::vector<const node*>& nodes) {
  std::map<std::string_view, std::uint32_t> zones, racks;
  domains made;
  for (const auto* n : nodes) {
    made.zones.push_back(zones.emplace(n->zone, zones.size()).first->second);
    made.racks.push_back(racks.emplace(n->rack, racks.size()).first->second);
  }
  return made;
}

/// Groups in the order of their numbers: each takes, `replicas` times, the node whose zone and then
/// whose rack the group uses least, then the one that holds least so far; ties rotate with the
/// group. The member that was first least often comes first, so that those who tend to lead, and to
/// be read, are spread too.
class seating {
public:
  seating() = default;
  seating(const std::vector<const node*>& nodes, std::uint32_t replicas)
      : where_(domains_of(nodes)),
        replicas_(std::min<std::size_t>(replicas, size())),
        load_(size()),
        first_(size()) {
    for (const auto* n : nodes)
      names_.emplace_back(n->zone, n->rack);
  }

  /// This runs for every group, so it allocates nothing.
  bool is_of(const std::vector<const node*>& nodes, std::uint32_t replicas) const {
    const auto is_same = [](const auto& names, const node* n) {
      return names.first == n->zone && names.second == n->rack;
    };
    return replicas_ == std::min<std::size_t>(replicas, size()) &&
           std::ranges::equal(names_, nodes, is_same);
  }

  const seats& group(std::uint32_t id) {
    while (groups_.size() <= id)
      groups_.push_back(next());
    return groups_[id];
  }

private:
  std::size_t size() const { return where_.racks.size(); }

  seats next() {
    seats group;
    std::vector<bool> taken(size());
    domains used{seats(size()), seats(size())};
    while (group.size() < replicas_) {
      const auto pick = best(taken, used);
      taken[pick] = true;
      ++load_[pick];
      ++used.zones[where_.zones[pick]];
      ++used.racks[where_.racks[pick]];
      group.push_back(pick);
    }
    const auto lead = std::min_element(group.begin(), group.end(),
                                       [&](auto a, auto b) { return first_[a] < first_[b]; });
    if (lead == group.end()) return group;
    ++first_[*lead];
    std::rotate(group.begin(), lead, lead + 1);
    return group;
  }

  std::uint32_t best(const std::vector<bool>& taken, const domains& used) const {
    const auto cost = [&](std::size_t i) {
      return std::tuple{used.zones[where_.zones[i]], used.racks[where_.racks[i]], load_[i]};
    };
    auto pick = size();
    for (std::size_t i = 0; i < size(); ++i) {
      const auto candidate = (groups_.size() + i) % size();
      if (!taken[candidate] && (pick == size() || cost(candidate) < cost(pick))) pick = candidate;
    }
    return static_cast<std::uint32_t>(pick);
  }

  std::vector<std::pair<std::string, std::string>> names_;  ///< of each zone and rack
  domains where_;
  std::size_t replicas_ = 0;
  std::vector<std::uint64_t> load_, first_;
  std::vector<seats> groups_;
};

/// Whoever asks for one group soon asks for all: `last` keeps those that are placed already.
std::vector<node_id> place(const std::vector<const node*>& nodes, std::uint32_t replicas,
                           std::uint32_t id, seating& last) {
  if (!last.is_of(nodes, replicas)) last = seating{nodes, replicas};
  std::vector<node_id> names;
  for (const auto index : last.group(id))
    names.push_back(nodes[index]->name);
  return names;
}

}  // namespace

std::vector<node_id> cluster::partition_nodes(partition_id id) const {
  static thread_local seating last;
  return place(of_role(nodes, role::database), options.partition_replicas, id, last);
}

std::vector<node_id> cluster::replica_set_nodes(std::uint32_t set) const {
  static thread_local seating last;
  return place(of_role(nodes, role::storage), options.object_replicas, set, last);
}

}  // namespace dunlin::topology
