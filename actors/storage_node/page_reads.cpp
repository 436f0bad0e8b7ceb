#include "actors/storage_node/page_reads.hpp"

#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin {

static constexpr std::chrono::milliseconds read_review_interval{200};

static page_answer answer_with(const extents::page_range& range) {
  page_answer answer;
  answer.head.set_crc32c(range.crc32c);
  answer.head.set_unverified(!range.is_verified);
  answer.head.set_page_length(range.page_length);
  answer.head.set_replica_set(range.replica_set);
  answer.head.mutable_item()->set_bucket_id(range.item.bucket_id);
  answer.head.mutable_item()->set_key(range.item.key);
  answer.head.mutable_item()->set_upload_id(range.item.upload_id);
  answer.body = range.bytes;
  return answer;
}

std::optional<page_answer> answer_from_memory(const late_pages& pages,
                                              const v1::PageTransfer& head) {
  const auto store = pages.get();
  if (!store) return std::nullopt;
  const auto by = head.reader_verifies() ? extents::verifier::receiver : extents::verifier::store;
  const auto range = store->range_at_hand(head.page(), head.offset(), head.length(), by);
  if (!range) return std::nullopt;
  store->note_use(head.page());
  return answer_with(*range);
}

queued_page_reads::queued_page_reads(self_pointer self)
    : self_(self), waiting_(self->state.parts.disks.size()) {
  const auto& state = self->state;
  for (const auto& disk : state.parts.disks)
    turns_.emplace_back(disk.readers.size(), state.options.congestion, state.options.disk_timeout,
                        state.parts.clients);
}

caf::result<page_answer> queued_page_reads::begin(const v1::PageTransfer& head,
                                                  std::uint32_t replica_set) {
  const auto& parts = self_->state.parts;
  const auto& hint = head.hint();
  const auto id = ++last_id_;
  read made{{head.ticket(), head.page(), head.offset(), head.length()},
            replica_set,
            std::chrono::milliseconds(head.pending_after_ms()),
            {parts.pool.get(), head.page()}};
  if (!hint.background())
    made.order = read_queue::read{
        id,          head.length(),    now(),         hint.stream(), hint.position(),
        hint.size(), hint.threshold(), hint.insists()};
  if (!line_up(id, made)) {
    const auto why = made.search.failure();
    if (why == ec::overloaded) return make_error(why, "reads of this object or disk");
    return make_error(why, why == ec::timed_out ? "the disk does not answer" : "");
  }
  if (const auto store = parts.store.get(); store && made.order) store->note_use(head.page());
  auto& one = by_id_.emplace(id, std::move(made)).first->second;
  ids_[one.asked] = id;
  const auto answer = attach(one);
  start_reads(*one.disk);
  review_later();
  return answer;
}

/// Puts the read into the queue of the next disk that takes it. False: none is left.
bool queued_page_reads::line_up(std::uint64_t id, read& one) {
  const std::size_t reads_max = self_->state.options.transfers_max;
  while (const auto disk = one.search.disk()) {
    auto& turns = turns_[*disk];
    auto& waiting = waiting_[*disk];
    if (turns.are_all_silent(now())) {
      one.search.on_failure(ec::timed_out);
    } else if (waiting.all >= reads_max || (!one.order && 2 * waiting.background >= reads_max)) {
      // Background reads leave half of the queue to clients.
      one.search.on_failure(ec::overloaded);
    } else if (one.order && !turns.add(*one.order)) {
      count_congestion("refused");
      one.search.on_failure(ec::overloaded);
    } else {
      if (!one.order) turns.add_background(id);
      one.disk = disk;
      ++waiting.all;
      waiting.background += one.order ? 0 : 1;
      return true;
    }
  }
  return false;
}

void queued_page_reads::leave_disk(read& one) {
  if (one.disk) {
    --waiting_[*one.disk].all;
    waiting_[*one.disk].background -= one.order ? 0 : 1;
  }
  one.disk.reset();
  one.reader.reset();
}

void queued_page_reads::try_next_disk(std::uint64_t id, ec why) {
  auto& one = by_id_.at(id);
  leave_disk(one);
  one.search.on_failure(why);
  if (line_up(id, one))
    start_reads(*one.disk);
  else
    finish(id, one.search.failure());
}

std::optional<caf::result<page_answer>> queued_page_reads::resume(const v1::PageTransfer& head) {
  const auto found = ids_.find({head.ticket(), head.page(), head.offset(), head.length()});
  if (found == ids_.end() || head.pending_after_ms() == 0) return std::nullopt;
  const auto id = found->second;
  auto& one = by_id_.at(id);
  if (one.asker) send_away(one);
  if (!one.outcome) return attach(one);
  const auto outcome = std::move(*one.outcome);
  forget(id);
  if (!outcome) return make_error(outcome.error());
  return *outcome;
}

auto queued_page_reads::attach(read& one) -> promise {
  one.since = now();
  return one.asker.emplace(self_->make_response_promise<page_answer>());
}

void queued_page_reads::send_away(read& one) {
  page_answer answer;
  answer.head.set_pending(true);
  std::exchange(one.asker, std::nullopt)->deliver(std::move(answer));
  one.since = now();
}

void queued_page_reads::start_reads(std::size_t disk) {
  const auto is_wanted = [this, disk](std::uint64_t id) {
    const auto found = by_id_.find(id);
    return found != by_id_.end() && found->second.disk == disk && !found->second.reader;
  };
  while (const auto turn = turns_[disk].take(now(), is_wanted)) {
    if (turn->overtakes) count_congestion("preferred");
    auto& one = by_id_.at(turn->id);
    one.reader = turn->reader;
    const auto& [ticket, page, offset, length] = one.asked;
    // A reader that hangs keeps its turn, so that its mailbox does not grow.
    ask(
        self_, self_->state.parts.disks[disk].readers[turn->reader], caf::infinite,
        read_page{page, offset, length},
        [this, disk, turn](const extents::page_range& range) {
          on_read(disk, *turn, answer_with(range));
        },
        [this, disk, turn, bad = damaged_page{page, one.replica_set}](const caf::error& error) {
          if (code_of(error) == ec::damaged || code_of(error) == ec::io_error) {
            log::warn("storage_node.page_damaged", {{"page", page_text(bad.page)}});
            self_->send(self_->state.parts.repair, bad);
          }
          on_read(disk, *turn, code_of(error));
        });
  }
}

void queued_page_reads::on_read(std::size_t disk, const read_turns::turn& turn,
                                result<page_answer> outcome) {
  if (const auto rest = turns_[disk].on_done(turn.reader, now()); rest.count() > 0)
    call_later(self_, rest, [this, disk] { start_reads(disk); });
  // The read may have given up on this disk.
  if (const auto found = by_id_.find(turn.id);
      found != by_id_.end() && found->second.disk == disk && found->second.reader == turn.reader) {
    if (outcome)
      finish(turn.id, std::move(outcome));
    else
      try_next_disk(turn.id, outcome.error());
  }
  start_reads(disk);
}

void queued_page_reads::finish(std::uint64_t id, result<page_answer> outcome) {
  auto& one = by_id_.at(id);
  leave_disk(one);
  if (!one.asker) {
    one.outcome = std::move(outcome);
    return;
  }
  if (outcome)
    one.asker->deliver(std::move(*outcome));
  else
    one.asker->deliver(make_error(outcome.error()));
  forget(id);
}

void queued_page_reads::forget(std::uint64_t id) {
  leave_disk(by_id_.at(id));
  ids_.erase(by_id_.extract(id).mapped().asked);
}

void queued_page_reads::review(std::uint64_t id) {
  auto& one = by_id_.at(id);
  const auto waited = now() - one.since;
  if (!one.asker) {
    // The asker comes back when its older reads are done, unless it has given up by then.
    if (waited >= read_wait_max({})) forget(id);
    return;
  }
  const auto& turns = turns_[*one.disk];
  const auto is_silent =
      one.reader ? turns.is_silent(*one.reader, now()) : turns.are_all_silent(now());
  const auto knows_pending = one.pending_after.count() > 0;
  if (is_silent)
    try_next_disk(id, ec::timed_out);
  else if (!knows_pending && waited >= self_->state.options.disk_timeout)
    finish(id, ec::timed_out);
  else if (knows_pending && waited >= one.pending_after)
    send_away(one);
}

void queued_page_reads::review_later() {
  if (by_id_.empty() || std::exchange(is_review_due_, true)) return;
  call_later(self_, read_review_interval, [this] {
    is_review_due_ = false;
    for (auto one = by_id_.begin(); one != by_id_.end();)
      review(one++->first);
    for (std::size_t disk = 0; disk < turns_.size(); ++disk)
      start_reads(disk);  // the clients may have gone
    review_later();
  });
}

void queued_page_reads::count_congestion(const char* action) const {
  if (const auto& counts = self_->state.options.counts)
    counts
        ->counter("dunlin_storage_congested_reads_total",
                  "Reads of a congested object or file that were preferred or refused.",
                  {{"action", action}})
        .add();
}

}  // namespace dunlin
