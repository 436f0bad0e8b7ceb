#include "actors/tenant_manager/journal.hpp"

namespace dunlin::tenants {

static constexpr std::size_t batch_rows_max = 100, unsent_bytes_max = 8U << 20U;

UsageBatch& journal::add_batch() {
  own_.set_sealed_ms(with_.clock->now_ms());
  if (own_.sequence() == 0) {
    own_.set_node(with_.node);
    own_.set_life(with_.random->next());
    own_.set_started_ms(own_.sealed_ms());
  }
  own_.set_sequence(own_.sequence() + 1);
  is_file_current_ = false;
  auto& made = *unsent_.add_batches();
  *made.mutable_by() = own_;
  return made;
}

void journal::add_metered() {
  auto rows = with_.requests->usage.take();
  for (std::size_t i = 0; i < rows.size(); ++i)
    *(i % batch_rows_max == 0 ? add_batch() : *unsent_.mutable_batches()->rbegin()).add_rows() =
        std::move(rows[i]);
}

bool journal::seal() {
  const std::scoped_lock held{guard_};
  if (own_.stopped() || unsent_.ByteSizeLong() >= unsent_bytes_max) return false;
  add_metered();
  // This first batch tells reports that the previous run has ended.
  if (own_.sequence() == 0) add_batch();
  return true;
}

std::optional<UsageBatch> journal::oldest() {
  const std::scoped_lock held{guard_};
  if (unsent_.batches().empty()) return {};
  return unsent_.batches(0);
}

void journal::on_delivered(const Recorder& batch) {
  const std::scoped_lock held{guard_};
  if (unsent_.batches().empty() ||
      unsent_.batches(0).by().SerializeAsString() != batch.SerializeAsString())
    return;
  unsent_.mutable_batches()->DeleteSubrange(0, 1);
  is_file_current_ = false;
}

void journal::write_file() {
  if (is_file_current_ || (unsent_.batches().empty() && !has_file_)) return;
  is_file_current_ = with_.save(unsent_);
  has_file_ = !is_file_current_ || !unsent_.batches().empty();
}

void journal::save() {
  const std::scoped_lock held{guard_};
  if (!own_.stopped()) write_file();
}

void journal::close() {
  const std::scoped_lock held{guard_};
  add_metered();
  own_.set_stopped(true);
  if (own_.sequence() > 0) add_batch();
  write_file();
}

}  // namespace dunlin::tenants
