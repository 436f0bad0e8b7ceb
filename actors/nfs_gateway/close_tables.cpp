#include "actors/nfs_gateway/close_tables.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::nfs {

namespace {

constexpr std::size_t ordinary_opens_max = 64;
constexpr std::size_t node_closes_max = 512, client_closes_max = 32, companions_max = 16;
/// The bucket may get an event rule meanwhile, and a longer open would gain almost nothing.
constexpr std::chrono::seconds ordinary_open_life{1};
/// An idle client with several connections may need minutes to use the other node again.
constexpr std::chrono::minutes other_node_memory{10};

}  // namespace

std::uint64_t ordinary_opens::begin_opening(opening wish) {
  openings_.push_back(std::move(wish));
  return changes_;
}

void ordinary_opens::end_opening(const opening& wish) {
  openings_.erase(std::ranges::find(openings_, wish));
}

void ordinary_opens::add(key name, const open& made, std::string owner, std::string verifier,
                         std::uint64_t begun, milliseconds now) {
  if (all_.size() == ordinary_opens_max)
    std::erase_if(all_, [now](const auto& one) { return one.second.until <= now; });
  if (begun == changes_ && now >= unused_until_ && all_.size() < ordinary_opens_max)
    all_[std::move(name)] = {made, std::move(owner), std::move(verifier), now + ordinary_open_life};
}

void ordinary_opens::forget(const key& name) {
  all_.erase(name);
  ++changes_;
}

void ordinary_opens::forget_all() {
  all_.clear();
  ++changes_;
}

void ordinary_opens::note_other_node(milliseconds now) {
  forget_all();
  unused_until_ = now + other_node_memory;
}

bool ordinary_opens::take(const key& name, const open& closed, milliseconds now) {
  const auto found = all_.extract(name);
  if (!found) return false;
  const auto& known = found.mapped();
  // If a running OPEN has joined this open, the CLOSE must fail as too old.
  const auto may_join = [&](const opening& one) {
    return one.owner == known.owner && (!one.inode || one.inode == known.is.inode) &&
           (!one.verifier || (!one.verifier->empty() && one.verifier == known.verifier));
  };
  return known.is == closed && now < known.until && std::ranges::none_of(openings_, may_join);
}

delayed_closes::key delayed_closes::key_of(const delayed_close& close) {
  return {close.bucket_id, close.command.caller().client(), close.command.state().number()};
}

bool delayed_closes::add(delayed_close close, milliseconds due_at, std::shared_ptr<void> kept) {
  if (all_.size() == node_closes_max ||
      states_of(close.bucket_id, close.command.caller().client()).size() == client_closes_max)
    return false;
  auto name = key_of(close);
  return all_.emplace(std::move(name), entry{std::move(close), due_at, std::move(kept)}).second;
}

std::vector<delayed_close> delayed_closes::take_due(milliseconds now) {
  std::vector<delayed_close> taken;
  for (auto& [name, one] : all_)
    if (one.due_at <= now && !std::exchange(one.is_taken, true)) taken.push_back(one.close);
  return taken;
}

std::vector<delayed_close> delayed_closes::take_in(
    const std::string& bucket_id, const std::function<bool(std::uint64_t)>& is_wanted) {
  std::vector<delayed_close> taken;
  for (auto at = all_.lower_bound({bucket_id, 0, 0});
       at != all_.end() && at->second.close.bucket_id == bucket_id && taken.size() < companions_max;
       ++at) {
    auto& one = at->second;
    if (one.is_taken || !is_wanted(one.close.command.inode())) continue;
    one.is_taken = true;
    taken.push_back(one.close);
  }
  return taken;
}

void delayed_closes::put_back(const delayed_close& close) {
  if (const auto found = all_.find(key_of(close)); found != all_.end())
    found->second.is_taken = false;
}

const delayed_close* delayed_closes::find(const std::string& bucket_id, std::uint64_t client,
                                          std::uint64_t state) const {
  const auto found = all_.find({bucket_id, client, state});
  return found == all_.end() ? nullptr : &found->second.close;
}

std::vector<files::StateId> delayed_closes::states_of(const std::string& bucket_id,
                                                      std::uint64_t client) const {
  std::vector<files::StateId> found;
  const auto end = all_.upper_bound({bucket_id, client, UINT64_MAX});
  for (auto one = all_.lower_bound({bucket_id, client, 0}); one != end; ++one)
    found.push_back(one->second.close.command.state());
  return found;
}

milliseconds delayed_closes::next_due(milliseconds latest) const {
  for (const auto& [name, one] : all_)
    if (!one.is_taken) latest = std::min(latest, one.due_at);
  return latest;
}

}  // namespace dunlin::nfs
