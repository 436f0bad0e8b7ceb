#include "runtime/tenancy/usage_reading.hpp"

#include "messages/tenants/ledgers.hpp"

namespace dunlin::tenants {

/// A report on all accounts reads a part of each page from each ledger.
static constexpr std::uint32_t page_lines_max = 1000, ledger_lines_max = 200;

v1::Route to_ledger(std::uint32_t ledger) {
  return ledger == in_root ? cluster_io::to_root() : cluster_io::to_bucket(bucket_id_of(ledger));
}

static coro::task<result<UsageReply>> ask_ledger(cluster_io::cluster_client& cluster,
                                                 std::uint32_t ledger, UsageQuery query) {
  auto asking = cluster.ask(to_ledger(ledger), ledger_query(ledger, query));
  const auto said = co_await asking;
  if (!said) co_return said.error();
  UsageReply reply;
  if (said->status() != v1::CommandReply::OK || !reply.ParseFromString(said->payload()))
    co_return ec::unavailable;
  co_return reply;
}

UsageReply merged_days(const std::vector<UsageReply>& pages) {
  UsageReply all;
  std::map<std::string, DayUsage> rows;
  for (const auto& page : pages) {
    all.set_erased_before(std::max(all.erased_before(), page.erased_before()));
    if (!page.next().empty() && (all.next().empty() || page.next() < all.next()))
      all.set_next(page.next());
    for (const auto& one : page.rows())
      if (const auto [sum, is_new] = rows.try_emplace(day_row(one), one); !is_new)
        add_usage(sum->second, one);
  }
  std::size_t lines = 0;
  for (auto& [name, one] : rows) {
    if (!all.next().empty() && name >= all.next()) break;
    if (lines >= page_lines_max) {
      all.set_next(name);
      break;
    }
    lines += 1 + one.calls().size();
    *all.add_rows() = std::move(one);
  }
  return all;
}

coro::task<result<UsageReply>> read_usage(cluster_io::cluster_client& cluster, UsageQuery query) {
  auto former = co_await ask_ledger(cluster, in_root, query);
  if (!former || !former->uses_ledgers()) co_return former;
  if (query.has_space_of()) {
    auto space = co_await ask_ledger(cluster, ledger_of(query.space_of()), query);
    if (space && !space->is_measured()) co_return former;
    co_return space;
  }
  const auto account = query.days().account();
  if (account.empty()) query.mutable_days()->set_lines_max(ledger_lines_max);
  std::vector<UsageReply> pages(1, *former);
  for (std::uint32_t ledger = 1; ledger <= ledger_count; ++ledger) {
    if (!account.empty() && ledger != ledger_of(account)) continue;
    auto page = co_await ask_ledger(cluster, ledger, query);
    if (!page) co_return page;
    pages.push_back(std::move(*page));
  }
  co_return merged_days(pages);
}

}  // namespace dunlin::tenants
