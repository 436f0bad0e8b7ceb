// Asks the auditors of all nodes, and merges their answers.
#include "actors/audit/pages.hpp"
#include "actors/audit/tasks.hpp"
#include "messages/account.hpp"
#include "runtime/client/cluster.hpp"

#include <fmt/format.h>

namespace dunlin::audit {

static task<std::string> account_of_tenant(auditor_state& at, std::string tenant) {
  if (tenant.empty() || accounts::is_id(tenant)) co_return tenant;
  if (tenant == "default") co_return std::string(accounts::default_id);
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(accounts::row_of(tenant));
  auto asking = at.work.ask(cluster_io::to_root(), query);
  const auto found = co_await asking;
  if (!found.has_user())
    throw jobs::refusal(fmt::format("there is no tenant {:?}: see dunlin tenant list", tenant));
  co_return found.user().tenant().account();
}

static task<RecordPage> gather_records(auditor_state& at, RecordQuery query) {
  const auto from = cursor::parse(query.cursor());
  if (!from) throw jobs::refusal("the cursor is malformed");
  const auto account = co_await account_of_tenant(at, query.filter().tenant());
  query.mutable_filter()->set_tenant(account);
  std::map<node_id, std::pair<peer_actor, Scan>> all;
  for (const auto& [node, one] : at.options.peers()) {
    if (!query.node().empty() && node != query.node()) continue;
    Scan wish;
    *wish.mutable_filter() = query.filter();
    wish.set_oldest_first(query.oldest_first());
    wish.set_limit(limit_of(query));
    if (const auto known = from->positions.find(node); known != from->positions.end())
      wish.mutable_positions()->Add(known->second.begin(), known->second.end());
    // The node may need several pages to get past that time, so the bound holds for all nodes.
    wish.mutable_filter()->set_since_ms(std::max(query.filter().since_ms(), from->since_ms));
    all[node] = {one.auditor, std::move(wish)};
  }
  if (all.empty()) throw jobs::refusal(fmt::format("there is no node {:?}", query.node()));
  const auto began_ms = at.options.clock->now_ms();
  auto gathering = at.work.request_all<Scanned>(all, peer_timeout);
  auto heard = co_await gathering;
  std::erase_if(heard, [&](const auto& one) { return !has_searched(query.filter(), one.second); });
  // Clocks differ, and a record may wait in memory for a moment.
  constexpr std::int64_t margin_ms = 60'000;
  auto page = merge(query, *from, heard, began_ms - margin_ms);
  for (const auto& one : all)
    if (!heard.contains(one.first)) page.add_missing_nodes(one.first);
  co_return page;
}

task<RecordPage> find_records(auditor_state& at, RecordQuery query) {
  RecordPage page;
  try {
    page = co_await gather_records(at, query);
  } catch (const jobs::failure& met) {
    page.set_refusal(met.why);
  }
  co_return page;
}

task<AuditReport> report_nodes(auditor_state& at, AuditOrder order) {
  NodeOrder each;
  each.set_acknowledge(order.acknowledge());
  std::map<node_id, std::pair<peer_actor, NodeOrder>> all;
  for (const auto& [node, one] : at.options.peers())
    all[node] = {one.auditor, each};
  auto gathering = at.work.request_all<NodeAudit>(all, peer_timeout);
  const auto heard = co_await gathering;
  AuditReport report;
  for (const auto& one : all)
    if (const auto found = heard.find(one.first); found != heard.end())
      *report.add_nodes() = found->second;
    else
      report.add_missing_nodes(one.first);
  co_return report;
}

}  // namespace dunlin::audit
