// One page of a usage report, and what the report lacks.
#include "actors/tenant_manager/office.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/tenancy/billing.hpp"

#include <fmt/chrono.h>

namespace dunlin::tenants {

namespace {

task<void> collect_from_nodes(office& at, TenantReport& report) {
  std::map<node_id, std::pair<peer_actor, FlushUsage>> questions;
  const auto nodes = at.options.access_nodes();
  for (const auto& [name, one] : nodes)
    if (one.is_connected) questions[name].first = one.manager;
  auto asking = at.work.request_all<UsageFlushed>(std::move(questions), std::chrono::seconds(20));
  auto answers = co_await asking;
  for (const auto& [name, one] : nodes)
    if (!answers[name].done() && (one.is_connected || !one.is_spare))
      report.add_missing(fmt::format("node {} does not deliver its newest records", name));
}

/// Returns the last delivered batch of each run, ordered by node and start.
task<std::map<std::string, Recorder>> list_runs(office& at) {
  std::map<std::string, Recorder> runs;
  UsageQuery query;
  for (auto ledger = in_root, last = in_root; ledger <= last; ++ledger) {
    query.set_recorders_from("");
    do {
      const auto page = co_await at.ask_ledger(ledger, query);
      if (page.uses_ledgers()) last = ledger_count;
      for (const auto& one : page.recorders())
        if (auto& known = runs[recorder_row(one)]; known.sequence() < one.sequence()) known = one;
      query.set_recorders_from(page.next());
    } while (!query.recorders_from().empty());
  }
  co_return runs;
}

/// A run has crashed if the node has begun another one, and it has not said that it stops.
task<void> list_crashes(office& at, const UsageQuery::Days& days, TenantReport& report) {
  const auto runs = co_await list_runs(at);
  Recorder previous;
  for (const auto& [name, one] : runs) {
    if (one.node() == previous.node() && !previous.stopped() &&
        day_of(one.started_ms()) >= days.first() && day_of(previous.sealed_ms()) <= days.last())
      report.add_crashes(fmt::format("node {} crashed after {:%FT%T}Z", one.node(),
                                     fmt::gmtime(previous.sealed_ms() / 1000)));
    previous = one;
  }
}

task<void> add_lines(office& at, const UsageReply& page, TenantReport& report) {
  std::map<std::string, v1::Tenant> known;
  for (const auto& row : page.rows()) {
    if (!known.contains(row.account())) {
      const auto found = co_await at.find_row(row.account());
      known[row.account()] = found.value_or(v1::UserRecord()).tenant();
    }
    for (auto& line : lines_of(row, known[row.account()])) {
      report.mutable_csv()->append(csv_row(line));
      *report.add_lines() = std::move(line);
    }
  }
}

}  // namespace

task<void> report_usage(office& at, const TenantOrder& order, TenantReport& report) {
  UsageQuery query;
  auto& days = *query.mutable_days();
  days.set_last(day_given(order.to(), day_of(at.options.clock->now_ms())));
  days.set_first(day_given(order.from(), day_given(show_day(days.last()).substr(0, 8) + "01", 0)));
  if (days.first() > days.last()) throw jobs::refusal("the first day lies after the last");
  const auto from = crypto::from_hex(order.after());
  if (!from) throw jobs::refusal("that is not the beginning of a page");
  days.set_from(*from);
  if (!order.tenant().empty()) {
    const auto row = co_await at.row_of(order.tenant());
    days.set_account(row.tenant().account());
  }
  if (from->empty()) {
    co_await collect_from_nodes(at, report);
    co_await list_crashes(at, days, report);
    report.set_csv(csv_heading);
  }
  const auto page = co_await at.ask_usage(query);
  if (from->empty() && days.first() < page.erased_before())
    report.add_missing(fmt::format("the days before {} are erased: see tenants.usage_days",
                                   show_day(page.erased_before())));
  co_await add_lines(at, page, report);
  report.set_next(crypto::hex(page.next()));
}

}  // namespace dunlin::tenants
