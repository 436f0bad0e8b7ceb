#include "actors/storage_node/disk_lanes.hpp"

#include "messages/error.hpp"
#include "runtime/ask.hpp"

#include <algorithm>

namespace dunlin {

static constexpr std::size_t lane_bytes_max = 128U << 20U, queued_page_bytes_min = 64U << 10U;
static constexpr std::chrono::milliseconds lane_stalled_after{1000}, look_up_patience{2000};

void disk_lanes::write(std::size_t disk, page_turns::turn& turn, store_page wish,
                       std::function<void(const caf::error&)> done) {
  auto& one = lanes_[disk];
  if (one.bytes >= lane_bytes_max) return done(make_error(ec::overloaded, "pages for one disk"));
  if (one.queued++ == 0) one.moved_at = self_->clock().now();
  const auto bytes = std::max(wish.page.bytes->size(), queued_page_bytes_min);
  one.bytes += bytes;
  turn.disk = disk;
  const auto end = [this, disk, bytes, done = std::move(done)](const caf::error& error) {
    --lanes_[disk].queued;
    lanes_[disk].bytes -= bytes;
    lanes_[disk].moved_at = self_->clock().now();
    done(error);
  };
  ask(
      self_, parts_.disks[disk].writer, caf::infinite, std::move(wish),
      [end](accepted) { end({}); }, end);
}

void disk_lanes::look_up(std::size_t disk, const std::string& page,
                         std::function<void(std::optional<bool>)> done) {
  if (lanes_[disk].is_deaf) return done(std::nullopt);
  ask(
      self_, parts_.disks[disk].readers.front(), look_up_patience, find_missing{{page}},
      [done](const missing_pages& missing) { done(missing.pages.empty()); },
      [this, disk, done](const caf::error& error) {
        if (code_of(error) == ec::timed_out) await_reader(disk);
        done(std::nullopt);
      });
}

/// The reader gets no further questions until it answers this one, so its mailbox does not grow.
void disk_lanes::await_reader(std::size_t disk) {
  if (std::exchange(lanes_[disk].is_deaf, true)) return;
  ask(
      self_, parts_.disks[disk].readers.front(), caf::infinite, find_missing{},
      [this, disk](const missing_pages&) { lanes_[disk].is_deaf = false; },
      [this, disk](const caf::error&) { lanes_[disk].is_deaf = false; });
}

bool disk_lanes::is_stalled(std::size_t disk) const {
  const auto& one = lanes_[disk];
  return one.is_deaf || one.bytes >= lane_bytes_max ||
         (one.queued > 0 && self_->clock().now() - one.moved_at >= lane_stalled_after);
}

std::vector<extents::disk_facts> disk_lanes::facts() const {
  auto all = parts_.pool->facts();
  for (std::size_t disk = 0; disk < all.size(); ++disk)
    all[disk].queued = lanes_[disk].queued;
  return all;
}

std::vector<extents::disk_facts> disk_lanes::facts_of_moving_disks() const {
  auto all = facts();
  for (std::size_t disk = 0; disk < all.size(); ++disk)
    if (is_stalled(disk)) all[disk].room = 0;
  return all;
}

}  // namespace dunlin
