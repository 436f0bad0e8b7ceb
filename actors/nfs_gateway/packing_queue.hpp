/// PACKING QUEUE: the crowded cells that a node has to pack or fold, and those that it is working
/// on. Accounts take turns. A cell that the queue has no room for is noted again by its next write.
#pragma once

#include "actors/nfs_gateway/volume.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace dunlin::nfs {

class packing_queue {
public:
  static constexpr std::size_t running_max = 16, running_per_account_max = 8;
  static constexpr std::size_t cells_max = 16'384, waiting_per_account_max = 2048;

  struct job {
    volume_ptr in;
    std::uint64_t inode = 0, cell = 0;
  };
  using waiter = std::function<void()>;

  /// A cell that is being worked on is queued again afterwards.
  void note(const job& crowded);
  /// Returns the next cell, unless enough are running. finish() must follow.
  std::optional<job> take();
  /// Serves a writer that cannot go on. Returns true if it must do the work itself, at once, and
  /// then call finish(). Otherwise the cell is being worked on, and finish() will return `resume`.
  bool take_or_wait(const job& full, waiter resume);
  std::vector<waiter> finish(const job& done);

private:
  /// The bucket, the inode, the cell and the account.
  using place = std::tuple<std::string, std::uint64_t, std::uint64_t, std::string>;
  struct cell_state {
    volume_ptr in;
    bool is_running = false, is_noted_again = false;
    std::vector<waiter> waiters{};
  };
  struct account_state {
    std::deque<place> waiting;
    std::size_t running = 0;
    std::uint64_t last_turn = 0;
  };

  static place place_of(const job& one) {
    return {one.in->id, one.inode, one.cell, one.in->account};
  }
  void begin(cell_state& cell);

  std::map<place, cell_state> cells_;
  std::map<std::string, account_state> accounts_;  ///< only those with cells
  std::size_t running_ = 0;
  std::uint64_t turns_ = 0;
};

}  // namespace dunlin::nfs
