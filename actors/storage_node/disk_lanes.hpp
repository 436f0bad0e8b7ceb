/// DISK LANES: the page router's bounded queues to the threads of each disk. They also tell which
/// disks have stopped answering. Internal to the folder.
#pragma once

#include "actors/storage_node/page_router.hpp"
#include "actors/storage_node/page_turns.hpp"

namespace dunlin {

class disk_lanes {
public:
  /// Both outlive the lanes.
  disk_lanes(caf::scheduled_actor* self, const page_router_parts& parts)
      : self_(self), parts_(parts), lanes_(parts.disks.size()) {}

  /// Calls `done` when the page is durable there, or with the error. It has no timeout.
  void write(std::size_t disk, page_turns::turn& turn, store_page wish,
             std::function<void(const caf::error&)> done);
  /// Calls `done` with whether the disk holds the page, or with nothing if it does not say in time.
  void look_up(std::size_t disk, const std::string& page,
               std::function<void(std::optional<bool>)> done);

  /// Returns whether the disk's queue is full, or has not moved for a while.
  bool is_stalled(std::size_t disk) const;
  /// Returns the facts of all disks, with the lengths of their queues.
  std::vector<extents::disk_facts> facts() const;
  /// Returns the same, but gives the stalled disks no room.
  std::vector<extents::disk_facts> facts_of_moving_disks() const;

private:
  struct lane {
    std::size_t queued = 0;
    std::size_t bytes = 0;  ///< of those pages, of which a short one counts as 64 KiB
    caf::actor_clock::time_point moved_at{};
    bool is_deaf = false;  ///< a look-up has timed out, and the reader has not answered since
  };

  void await_reader(std::size_t disk);

  caf::scheduled_actor* self_;
  const page_router_parts& parts_;
  std::vector<lane> lanes_;
};

}  // namespace dunlin
