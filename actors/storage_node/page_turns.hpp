/// PAGE TURNS: keeps the writes, moves and frees of one page in order on a node with several disks.
/// Writes and moves of a page take turns. A free waits for nothing: it cancels the turns that have
/// not reached a disk, and follows the others into their disks' queues. Pure.
#pragma once

#include "runtime/extents/page_store.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

namespace dunlin {

class page_turns {
public:
  struct turn {
    std::string page;
    std::optional<std::size_t> disk{};  ///< to which the page has been sent
    bool is_cancelled = false;          ///< the page must not be sent to any further disk
  };
  using shared_turn = std::shared_ptr<turn>;
  using starter = std::function<void(const shared_turn&)>;

  /// Calls `start` when the earlier turns of the page have ended. False: too many are waiting.
  bool take(const std::string& page, starter start);
  /// Returns null if the page has a turn, or is being freed.
  shared_turn try_take(const std::string& page);
  void end(const turn& done);

  struct freeing {
    std::uint64_t id = 0;
    std::set<std::size_t> disks{};  ///< to which some of the pages are on their way
  };
  freeing begin_free(const std::vector<extents::page_span>& spans);
  void end_free(std::uint64_t id) { frees_.erase(id); }

private:
  struct waiting {
    shared_turn is;
    starter start{};
  };

  std::map<std::string, std::deque<waiting>> by_page_;  ///< the first one is running
  std::map<std::uint64_t, std::vector<extents::page_span>> frees_;
  std::uint64_t last_free_ = 0;
};

}  // namespace dunlin
