#include "actors/discovery/member_table.hpp"

#include <xxhash.h>

#include <algorithm>

namespace dunlin::discovery {

/// Of all by which one record replaces another. Who was never heard of counts as nobody.
static std::uint64_t hash_of(const member& one) {
  if (one.state == health::unheard && one.duty_version == 0) return 0;
  const auto text = one.key + ' ' + one.keeper + ' ' + std::to_string(one.duty_version) + ' ' +
                    static_cast<char>(one.duty) + static_cast<char>(one.state);
  return XXH64(text.data(), text.size(), one.version);
}

std::size_t shelf_of(const std::string& key) { return XXH64(key.data(), key.size(), 0) % shelves; }

std::uint64_t position_of(const std::string& key, std::size_t ring) {
  return XXH64(key.data(), key.size(), ring + 1);
}

roster::roster(std::vector<member> nodes) : all{std::move(nodes)} {
  std::ranges::sort(all, {}, &member::key);
  for (const auto& one : all)
    sums[shelf_of(one.key)] += hash_of(one);
  for (std::size_t ring = 0; ring < rings_max; ++ring) {
    for (std::size_t node = 0; node < all.size(); ++node)
      rings[ring].push_back({position_of(all[node].key, ring), node});
    std::ranges::sort(rings[ring]);
  }
}

member_table::member_table(std::shared_ptr<const roster> founders)
    : founders_{std::move(founders)}, sums_{founders_->sums} {}

const member* member_table::founder(const std::string& key) const {
  const auto found = std::ranges::lower_bound(founders_->all, key, {}, &member::key);
  return found != founders_->all.end() && found->key == key ? &*found : nullptr;
}

const member* member_table::find(const std::string& key) const {
  const auto found = changed_.find(key);
  return found != changed_.end() ? &found->second : founder(key);
}

const member& member_table::node(std::size_t index) const {
  const auto& first = founders_->all;
  return *find(index < first.size() ? first[index].key : joined_[index - first.size()]);
}

void member_table::put(member one) {
  auto& sum = sums_[shelf_of(one.key)];
  if (const auto* held = find(one.key)) {
    if (retired_.erase(one.key) == 0) sum -= hash_of(*held);
  } else if (one.is_node()) {
    joined_.push_back(one.key);
  } else {
    ++leases_;
  }
  sum += hash_of(one);
  auto key = one.key;
  changed_.insert_or_assign(std::move(key), std::move(one));
}

void member_table::retire(const std::string& key) {
  if (retired_.insert(key).second) sums_[shelf_of(key)] -= hash_of(*find(key));
}

void member_table::forget(const std::string& key) {
  retire(key);
  retired_.erase(key);
  if (std::erase(joined_, key) == 0) --leases_;
  changed_.erase(key);
}

}  // namespace dunlin::discovery
