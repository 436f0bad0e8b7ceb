/// RECENT LAYOUTS: the last changes of the cluster map that this replica has applied, so that a
/// node gets those instead of the whole map. They are kept only in memory. Internal to the machine.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <algorithm>
#include <vector>

namespace dunlin::machine {

class recent_layouts {
public:
  static constexpr std::size_t steps_max = 32, step_bytes_max = 64U << 10U;

  /// The command has turned the map of tick `before` into that of tick `after`.
  void add(std::uint64_t before, const v1::ChangeLayout& command, std::uint64_t after) {
    // Other commands change the map too, and leave a gap.
    if (before != newest_) steps_.clear();
    if (command.ByteSizeLong() > step_bytes_max) return steps_.clear();
    if (steps_.size() == steps_max) steps_.erase(steps_.begin());
    steps_.push_back({before, command});
    steps_.back().change.mutable_changed()->set_tick(newest_ = after);
  }

  /// Returns the changes that lead from one tick to the other, or none if they are not all here.
  std::vector<v1::ChangeLayout> between(std::uint64_t known, std::uint64_t current) const {
    std::vector<v1::ChangeLayout> found;
    if (current != newest_) return found;
    for (auto at = std::ranges::find(steps_, known, &step::before); at != steps_.end(); ++at)
      found.push_back(at->change);
    return found;
  }

private:
  struct step {
    std::uint64_t before;
    v1::ChangeLayout change;
  };
  std::vector<step> steps_;
  std::uint64_t newest_ = 0;
};

}  // namespace dunlin::machine
