/// READ LANES: decides which page reads of this node may be on their way to one storage node. The
/// others wait here, where no timeout runs. Clients' reads never wait for background reads. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace dunlin::links {

class read_lanes {
public:
  enum lane : std::uint8_t {
    clients,
    resumed,  ///< clients' reads that the node has queued, and that must not hold up new ones
    background,
  };
  /// 64 reads keep twelve disks busy, and are half of what one disk queues. The first two numbers
  /// add up to what the bulk link sends at once.
  static constexpr std::array<std::size_t, 3> sent_max{64, 192, 64};

  /// Reads are numbered in the order of their arrival, and the oldest of a lane goes first.
  void add(std::uint64_t read, lane to) { waiting_[to].insert(read); }

  /// Returns the next read to send. on_answer() or a successful put_aside() must follow for each.
  std::optional<std::uint64_t> take() {
    for (const auto from : {resumed, clients, background}) {
      if (waiting_[from].empty() || sent_[from].size() >= sent_max[from]) continue;
      return *sent_[from].insert(waiting_[from].extract(waiting_[from].begin())).position;
    }
    return std::nullopt;
  }

  void on_answer(std::uint64_t read) {
    for (auto& one : sent_)
      one.erase(read);
    // A node may have room for a client's read while it refuses older background reads.
    for (const auto is_background : {false, true}) {
      const auto oldest = std::ranges::find_if(
          aside_, [&](const auto& one) { return (one.second == background) == is_background; });
      if (oldest == aside_.end()) continue;
      add(oldest->first, oldest->second);
      aside_.erase(oldest);
    }
  }

  /// Keeps a read that a full queue has refused until the answer to another one makes room. Returns
  /// false if no other read is on its way.
  bool put_aside(std::uint64_t read, lane of) {
    if (sent_[clients].size() + sent_[resumed].size() + sent_[background].size() <= 1) return false;
    for (auto& one : sent_)
      one.erase(read);
    aside_.emplace(read, of);
    return true;
  }

  /// Removes and returns the reads that wait.
  std::vector<std::uint64_t> clear() {
    std::vector<std::uint64_t> all;
    for (auto& one : waiting_) {
      all.insert(all.end(), one.begin(), one.end());
      one.clear();
    }
    for (const auto& one : aside_)
      all.push_back(one.first);
    aside_.clear();
    return all;
  }

private:
  std::array<std::set<std::uint64_t>, 3> waiting_, sent_;
  std::map<std::uint64_t, lane> aside_;
};

}  // namespace dunlin::links
