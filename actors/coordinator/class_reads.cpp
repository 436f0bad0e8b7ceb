#include "actors/coordinator/class_reads.hpp"

#include "messages/page_id.hpp"
#include "runtime/ask.hpp"
#include "runtime/coding/stripe_fetch.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin {
namespace {

constexpr std::chrono::milliseconds slow_after_min{100};
constexpr std::int64_t slow_over_usual = 4, stripes_averaged = 16;

/// Orders the repair of missing fragments, and spares later stripes the nodes that did not answer.
void note_rebuild(caf::scheduled_actor* self, object_reader_state& reader,
                  const coding::stripe_fetch& job) {
  DUNLIN_REACHED("coordinator.stripe_rebuilt");
  if (const auto& counts = reader.context->parts.counts)
    counts->counter("dunlin_coding_degraded_reads_total", "Stripes that a read had to rebuild.")
        .add();
  const auto nodes = classes::nodes_of(*job.map, job.first_column);
  for (const auto& one : job.core.awaited())
    reader.suspects.insert(nodes[one.column]);
  for (const auto& [column, why] : job.core.failures()) {
    if (why != ec::not_found && why != ec::damaged) {
      reader.suspects.insert(nodes[column]);
      continue;
    }
    v1::RepairPages wish;
    wish.set_replica_set(job.first_column + column);
    wish.mutable_range()->set_first_page(job.page);
    wish.mutable_range()->set_pages(1);
    ask(
        self, job.storage_at(nodes[column]), job.timeout, std::move(wish),
        [](const v1::RepairPagesReply&) {}, [](const caf::error&) {});
  }
}

}  // namespace

void read_stripe(caf::scheduled_actor* self, object_reader_state& reader, const segment& what,
                 const read_outcome& answer) {
  const auto& run = reader.core->run(what.run);
  const auto& parts = reader.context->parts;
  const auto map = reader.context->newest_map();
  const auto stripe_bytes = std::min(run.page_bytes, run.length - (what.page * run.page_bytes));
  const auto done = [self, &reader, answer,
                     began = hop_time(self)](const coding::stripe_fetch& job) {
    auto& usual = *reader.context->parts.stripe_us;
    usual += ((hop_time(self) - began) / std::chrono::microseconds(1) - usual) / stripes_averaged;
    if (job.core.has_rebuilt()) note_rebuild(self, reader, job);
    answer(*job.core.outcome());
  };
  if (!reader.tickets) reader.tickets = std::make_shared<coding::ticket_book>();
  coding::stripe_fetch job{
      .core = {coding::code_of_set(*map, run.replica_set), stripe_bytes, what.offset, what.length},
      .map = map,
      .first_column = run.replica_set,
      .page = page_at(run.first_page, what.page),
      .storage_at = parts.storage_at,
      .link = parts.link,
      .timeout = reader.context->options.read_timeout,
      .slow_after = std::max(slow_after_min,
                             std::chrono::milliseconds(slow_over_usual * *parts.stripe_us / 1000)),
      .done = done,
      .hint = reader.hint,
      .trace_id = reader.trace_id,
      .tickets = reader.tickets,
      .stripes_left = what.pages_left};
  job.hint.set_position(job.hint.position() + what.planned);
  coding::fetch_stripe(self, std::move(job),
                       [&reader, up = reader.context->up()](const node_id& node) {
                         return !up.contains(node) || reader.suspects.contains(node);
                       });
}

void read_from_store(caf::scheduled_actor* self, const object_reader_state& reader,
                     const segment& what, const read_outcome& answer) {
  const auto& run = reader.core->run(what.run);
  classes::store_call call{
      .what = classes::store_call::verb::get,
      .in = *classes::find_class(*reader.context->newest_map(), classes::class_of(run.replica_set)),
      .page = what.page,
      .offset = what.offset,
      .length = what.length};
  call.runs.emplace_back().set_first_page(run.first_page);
  ask(
      self, reader.context->parts.stores, classes::store_timeout, std::move(call),
      [answer](const classes::store_answer& said) { answer(said.bytes); },
      [answer](const caf::error&) { answer(ec::unavailable); });
}

}  // namespace dunlin
