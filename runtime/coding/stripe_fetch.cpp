#include "runtime/coding/stripe_fetch.hpp"

#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"

namespace dunlin::coding {

struct column_ticket {
  using takers = std::vector<std::function<void(const v1::Ticket&)>>;

  std::string first_page;
  std::uint64_t pages = 0;
  v1::Ticket granted{};             ///< empty until it has come
  std::weak_ptr<takers> waiting{};  ///< the request owns them
};

namespace {

void go_on(caf::scheduled_actor* self, const std::shared_ptr<stripe_fetch>& job);

/// Asks the column's node, and then those that are leaving the column.
struct fragment_fetch {
  caf::scheduled_actor* self;
  std::shared_ptr<stripe_fetch> job;
  fragment_range what;
  std::vector<node_id> sources{};
  ec worst = ec::not_found;
  bool is_renewal = false;

  std::uint32_t set() const { return job->first_column + what.column; }

  void end(result<buffer> bytes) const {
    if (job->core.outcome()) return;
    job->core.on_fetched(what, std::move(bytes));
    go_on(self, job);
  }

  void fail(ec why) const {
    auto next = *this;
    if (why != ec::not_found && (worst == ec::not_found || worst == ec::damaged)) next.worst = why;
    next.sources.erase(next.sources.begin());
    next.start();
  }

  void start() const {
    constexpr std::uint64_t ticket_pages_max = 64;
    if (sources.empty()) return end(worst);
    auto& ticket = (*job->tickets)[{set(), sources.front()}];
    const auto covers =
        ticket && !is_renewal &&
        page_distance(ticket->first_page, job->page).value_or(UINT64_MAX) < ticket->pages;
    if (covers && !ticket->granted.secret().empty()) return read(ticket->granted);
    auto waiting = covers ? ticket->waiting.lock() : nullptr;
    if (!waiting) {
      ticket = std::make_shared<column_ticket>(
          column_ticket{job->page, is_renewal ? 1 : std::min(job->stripes_left, ticket_pages_max)});
      waiting = request(ticket);
    }
    waiting->emplace_back([*this](const v1::Ticket& granted) { read(granted); });
  }

  std::shared_ptr<column_ticket::takers> request(
      const std::shared_ptr<column_ticket>& ticket) const {
    v1::OpenTransfer wish;
    wish.set_operation(v1::OpenTransfer::READ);
    wish.set_first_page(ticket->first_page);
    wish.set_pages(ticket->pages);
    wish.set_replica_set(set());
    wish.set_trace_id(job->trace_id);
    // Pages that the read turns out not to need leave their ticket behind, so it is short-lived.
    wish.set_lifetime_ms((is_renewal ? read_wait_max(job->hint) : 2 * job->timeout).count());
    auto waiting = std::make_shared<column_ticket::takers>();
    ticket->waiting = waiting;
    const auto tell = [ticket, waiting](const v1::Ticket& granted) {
      ticket->granted = granted;
      ticket->waiting.reset();
      for (const auto& take : *waiting)
        take(granted);
    };
    ask(self, job->storage_at(sources.front()), job->timeout, std::move(wish), tell,
        [tell](const caf::error&) { tell({}); });
    return waiting;
  }

  void read(const v1::Ticket& ticket) const {
    if (job->core.outcome()) return;
    if (ticket.secret().empty()) return fail(ec::unavailable);
    exchange_page wish{sources.front(), {}, job->timeout};
    auto& head = wish.transfer.head;
    head.set_ticket(ticket.secret());
    head.set_operation(v1::OpenTransfer::READ);
    head.set_page(job->page);
    head.set_offset(what.offset);
    head.set_length(what.length);
    // A refusal would cost a rebuild, which adds to the congestion.
    (*head.mutable_hint() = job->hint).set_insists(true);
    ask(
        self, job->link, read_wait_max(job->hint), std::move(wish),
        [*this](const page_answer& got) {
          // All fragments of a stripe have the same id, and the node may have another column by
          // now.
          if (got.head.replica_set() != set()) return fail(ec::not_found);
          if (!job->item) job->item = got.head.item();
          end(got.body);
        },
        [*this](const caf::error& why) {
          if (code_of(why) != ec::refused || is_renewal) return fail(code_of(why));
          // The ticket has expired, or a part of this fragment has used it.
          auto again = *this;
          again.is_renewal = true;
          again.start();
        });
  }
};

void go_on(caf::scheduled_actor* self, const std::shared_ptr<stripe_fetch>& job) {
  const auto wanted = job->core.next();
  if (job->core.outcome()) return job->done(*job);
  for (const auto& what : wanted) {
    fragment_fetch one{self, job, what};
    if (const auto* column = maps::find_set(*job->map, one.set()))
      one.sources = maps::sources(*column);
    one.start();
  }
}

/// Each wait that ends without an outcome adds further columns, until all have been asked.
void ask_others_later(caf::scheduled_actor* self, const std::shared_ptr<stripe_fetch>& job,
                      std::chrono::milliseconds delay) {
  call_later(self, delay, [self, weak = std::weak_ptr(job)] {
    const auto slow = weak.lock();
    if (!slow || slow->core.outcome()) return;
    if (slow->further_wait)
      if (const auto more = slow->further_wait(); more.count() > 0)
        return ask_others_later(self, slow, more);
    const auto asked = slow->core.awaited().size();
    slow->core.on_slow();
    go_on(self, slow);
    if (slow->core.awaited().size() > asked) ask_others_later(self, slow, slow->slow_after);
  });
}

}  // namespace

void fetch_stripe(caf::scheduled_actor* self, stripe_fetch job,
                  const std::function<bool(const node_id&)>& is_suspect) {
  for (const auto* column : classes::columns_of(*job.map, job.first_column))
    if (is_suspect(column->nodes(0))) job.core.suspect(classes::column_of(column->id()));
  const auto running = std::make_shared<stripe_fetch>(std::move(job));
  ask_others_later(self, running, running->slow_after);
  go_on(self, running);
}

}  // namespace dunlin::coding
