#include "actors/tenant_manager/journal.hpp"

#include "messages/tenants/ledgers.hpp"

namespace dunlin::tenants {

static constexpr int batch_rows_max = 100;
static constexpr std::size_t unsent_bytes_max = 8U << 20U;

void journal::use_ledgers() {
  const std::scoped_lock held{guard_};
  uses_ledgers_ = true;
}

std::uint32_t journal::ledger_for(const std::string& account) const {
  return uses_ledgers_ ? ledger_of(account) : in_root;
}

UsageBatch& journal::add_batch(const std::string& account) {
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
  made.set_ledger(ledger_for(account));
  return made;
}

void journal::add_metered() {
  std::map<std::uint32_t, UsageBatch*> open;
  for (auto& row : with_.requests->usage.take()) {
    auto*& batch = open[ledger_for(row.account())];
    if (!batch || batch->rows_size() == batch_rows_max) batch = &add_batch(row.account());
    *batch->add_rows() = std::move(row);
  }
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
