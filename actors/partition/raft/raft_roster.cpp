#include "actors/partition/raft/raft_roster.hpp"

#include "runtime/observe/planted.hpp"

#include <utility>

namespace dunlin::raft {

raft_roster::raft_roster(configuration_codec codec, const std::vector<node_id>& founders,
                         std::optional<configuration> applied, index_t at,
                         const std::vector<entry>& log)
    : codec_{codec}, founders_{founders}, settled_{std::move(applied)} {
  renew();
  for (const auto& e : log)
    if (e.index > at) on_appended(e);
}

void raft_roster::on_appended(const entry& e) {
  if (e.kind != entry_kind::configuration || !codec_.decode) return;
  if (auto said = codec_.decode(*e.data)) changes_.insert_or_assign(e.index, std::move(*said));
  renew();
}

void raft_roster::on_truncated(index_t from) {
  changes_.erase(changes_.lower_bound(from), changes_.end());
  renew();
}

void raft_roster::on_committed(index_t through) {
  if (changes_.empty()) return;
  for (; !changes_.empty() && changes_.begin()->first <= through; changes_.erase(changes_.begin()))
    settled_ = std::move(changes_.begin()->second);
  renew();
}

void raft_roster::restore(std::optional<configuration> applied, index_t at) {
  settled_ = std::move(applied);
  changes_.erase(changes_.begin(), changes_.upper_bound(at));
  renew();
}

void raft_roster::renew() {
  in_force_ = settled_.value_or(configuration{});
  if (!settled_)
    for (const auto& name : founders_)
      in_force_.voters.emplace(name, 0);
  for (const auto& [index, next] : changes_)
    // What a group is founded with is in force at once: every voter has agreed to it.
    if (index == 1 || next.order != in_force_.order || next.is_joint() != in_force_.is_joint() ||
        next.recoveries != in_force_.recoveries)
      in_force_ = next;
  // The order of the founders is the one that people have seen.
  voters_ = founders_;
  if (in_force_.order == 0) return;
  voters_.clear();
  for (const auto* half : {&in_force_.voters, &in_force_.outgoing})
    for (const auto& [name, life] : *half)
      if (std::ranges::count(voters_, name) == 0) voters_.push_back(name);
}

bool raft_roster::needs_outgoing() const {
  return in_force_.is_joint() && !planted<"outgoing_half_ignored">();
}

life_t raft_roster::life_of(const node_id& node) const {
  for (const auto* half : {&in_force_.voters, &in_force_.outgoing})
    if (const auto found = half->find(node); found != half->end()) return found->second;
  return 0;
}

bool raft_roster::accepts(const node_id& node, life_t life) const {
  return (in_force_.voters.contains(node) || in_force_.outgoing.contains(node)) &&
         life_of(node) == life;
}

}  // namespace dunlin::raft
