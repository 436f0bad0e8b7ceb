// Space is sampled by reading the buckets' rows, so that a write has no counter to update.
#include "actors/tenant_manager/office.hpp"
#include "messages/bucket_hash.hpp"
#include "messages/bucket_settings.hpp"

namespace dunlin::tenants {

namespace {

/// A tenant with a space limit is measured so many times in each interval.
constexpr int rounds_per_interval = 12;
constexpr auto space_notice = "tenant space";

task<std::uint64_t> weigh(office& at, const std::string& bucket_id) {
  std::uint64_t bytes = 0;
  UsageQuery query;
  query.mutable_weigh();
  for (std::string first, end;;) {
    const auto reply = co_await at.ask_usage(query, bucket_id, first);
    // After a split or a merge, rows would be counted twice or not at all.
    if (std::exchange(end, reply.next()) != reply.next() && !query.weigh().key().empty())
      throw refusal{"a partition was split or merged meanwhile", true};
    bytes += reply.bytes();
    *query.mutable_weigh() = reply.unweighed();
    if (reply.has_unweighed()) continue;
    if (end.empty()) co_return bytes;
    first = end;
  }
}

/// If two nodes think so, the account is only sampled more often.
bool measures(const office& at, const std::map<node_id, access_peer>& nodes,
              const std::string& account) {
  const auto rank = [&](const auto& one) {
    return std::tuple(one.second.is_connected, !one.second.is_spare,
                      bucket_hash(account + one.first));
  };
  return !nodes.empty() &&
         std::ranges::max_element(nodes, {}, rank)->first == at.options.cluster->node;
}

/// `failed` has the accounts whose last measurement has failed, each with the reason.
task<void> measure_round(office& at, bool is_of_all, std::map<std::string, std::string>& failed) {
  const auto nodes = at.options.access_nodes();
  std::string after;
  do {
    const auto page = co_await at.list_tenants(after);
    for (const auto& one : page) {
      const auto is_due = failed.erase(one.account()) > 0 || is_of_all || one.space_bytes() > 0;
      try {
        if (is_due && one.state() != v1::Tenant::DELETED && measures(at, nodes, one.account()))
          co_await measure_space(at, one.account());
      } catch (const refusal& met) {
        failed[one.account()] = met.why;
      }
    }
  } while (!after.empty());
  UsageCommand command;
  command.set_keep_days(at.options.settings.usage_days);
  if (is_of_all && measures(at, nodes, "")) co_await at.change_usage(command);
}

}  // namespace

task<void> measure_space(office& at, const std::string& account) {
  v1::PartitionQuery query;
  auto& listing = *query.mutable_list_buckets();
  listing.set_items_max(100);
  if (account != accounts::default_id) listing.set_owner(accounts::root_of(account));
  do {
    const auto page = co_await at.ask_root(query);
    UsageCommand command;
    auto& space = *command.mutable_space();
    space.set_account(account);
    space.set_after(listing.after());
    if (page.truncated()) space.set_last(page.next_after());
    for (const auto& bucket : page.buckets()) {
      if (accounts::of(bucket.owner()) != account || bucket.state() == v1::BucketRecord::ELSEWHERE)
        continue;
      const auto bytes = co_await weigh(at, bucket.id());
      auto& sample = *space.add_samples();
      sample.set_bucket(bucket.name());
      sample.set_bucket_id(bucket.id());
      sample.set_by_calls(find_setting(bucket, v1::BucketSetting::PRICED_BY_CALLS) != nullptr);
      sample.set_bytes(bytes);
    }
    co_await at.change_usage(command);
    listing.set_after(space.last());
  } while (!listing.after().empty());
}

task<void> keep_measuring(office& at) {
  const auto interval = at.options.settings.space_interval;
  const auto pause = std::max(interval / rounds_per_interval, milliseconds(1000));
  const auto retry_pause = std::min(pause, milliseconds(10'000));
  std::map<std::string, std::string> failed;
  for (auto all_due = at.work.now();;) {
    auto pausing = at.work.sleep(failed.empty() ? pause : retry_pause);
    co_await pausing;
    const auto began = at.work.now();
    const auto had_failed = !failed.empty();
    try {
      failed.erase("");
      co_await measure_round(at, began >= all_due, failed);
      if (began >= all_due) all_due = began + interval;
    } catch (const refusal& met) {
      failed[""] = met.why;
    }
    if (failed.empty())
      at.options.troubles->withdraw(space_notice);
    else if (had_failed)
      at.options.troubles->post(
          space_notice, notices::weight::trouble,
          "the space of tenants cannot be measured: " + failed.begin()->second);
  }
}

}  // namespace dunlin::tenants
