#include "actors/partition/replica/body_salvage.hpp"

#include "actors/partition/machine/partition_machine.hpp"
#include "runtime/observe/reached.hpp"

#include <utility>

namespace dunlin {

namespace {

/// A few megabytes; the checkpoints of other partitions wait meanwhile.
constexpr std::size_t bodies_a_step = 256;

}  // namespace

body_salvage::body_salvage(std::shared_ptr<kv_store> received, opener open_own, replayer replay)
    : received_(std::move(received)), open_own_(std::move(open_own)), replay_(std::move(replay)) {}

bool body_salvage::step() {
  const auto state = stored_state(*received_);
  if (state.release() < release_of_small_bodies) return true;
  partition_machine machine(*received_, state.partition(), 0, 0, state.release());
  auto found = machine.scrub_bodies(from_, bodies_a_step);
  for (const auto& row : found.damaged) {
    if (!machine.mend_body(row, own_copy(row))) continue;
    DUNLIN_REACHED("partition.body_salvaged");
    mended_ = true;
  }
  received_->commit();
  from_ = std::move(found.next);
  if (from_.empty() && mended_) received_->checkpoint();
  return from_.empty();
}

// A state that cannot be read must not keep its successor out.
std::string body_salvage::own_copy(const std::string& row) try {
  if (const auto open = std::exchange(open_own_, nullptr)) own_ = open();
  if (!own_) return {};
  if (auto held = own_->get(table::bodies, row)) return std::move(*held);
  // Some of those entries may never have been committed, but only the right bytes mend a body.
  if (const auto replay = std::exchange(replay_, nullptr)) replay(*own_);
  return own_->get(table::bodies, row).value_or("");
} catch (const store_error&) {
  own_ = nullptr;
  return {};
}

}  // namespace dunlin
