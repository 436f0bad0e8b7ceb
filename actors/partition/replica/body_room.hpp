/// BODY ROOM: how many bytes of small bodies a leader still takes before it looks at its disk
/// again. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace dunlin {

class body_room {
public:
  /// `find()` says how much there is now; after it has said 0 it is not asked until forget().
  bool take(std::uint64_t bytes, const auto& find) {
    if (left_ == 0 && !refuses_) left_ = find();
    refuses_ = left_ == 0;
    left_ -= std::min(left_, bytes);
    return !refuses_;
  }

  void forget() { *this = {}; }

private:
  std::uint64_t left_ = 0;
  bool refuses_ = false;
};

}  // namespace dunlin
