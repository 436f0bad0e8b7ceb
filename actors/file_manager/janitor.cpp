#include "actors/file_manager/janitor.hpp"

#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::files {

/// The slots of a client outlive it, because they refuse its requests that are still on their way.
static constexpr std::chrono::minutes slot_afterlife{2};

static task<void> finish_chores(cluster_client& cluster, const std::string& bucket_id) {
  Reply page;
  do {
    Query query;
    query.set_chores_after(page.next_after());
    page = co_await call(cluster, bucket_id, query);
    for (const auto inode : page.numbers())
      co_await finish_chore(cluster, bucket_id, inode);
  } while (page.more());
}

task<void> janitor::expire(cluster_client& cluster, const Client& client) {
  SessionCommand command;
  command.mutable_expire()->set_client(client.id());
  command.mutable_expire()->set_renewed_tick(client.renewed_tick());
  const auto reply = co_await call(cluster, command);
  if (reply.error() != OK) co_return;
  log::info("nfs.lease_expired", {{"client", client.address()}});
  counts_.counter("dunlin_nfs_expired_leases_total", "NFS clients whose lease has run out.").add();
}

task<void> janitor::expire_clients(cluster_client& cluster) {
  std::map<std::uint64_t, silence> seen;
  SessionQuery query;
  query.set_list_after(0);
  for (auto more = true; more;) {
    const auto page = co_await call(cluster, query);
    more = page.more();
    for (const auto& client : page.clients()) {
      query.set_list_after(client.id());
      const auto before = clients_[client.id()];
      const auto is_silent = before.renewed_tick == client.renewed_tick();
      const auto lasted = is_silent ? before.lasted + interval_ : time{};
      // An access node may hold a renewal back for a third of the lease.
      if (lasted >= time(client.lease_ms()) * 4 / 3)
        co_await expire(cluster, client);
      else
        seen[client.id()] = {client.renewed_tick(), lasted};
    }
  }
  clients_ = std::move(seen);
}

task<janitor::absences> janitor::evict_holders(cluster_client& cluster,
                                               const std::string& bucket_id) {
  const auto& before = absences_[bucket_id];
  absences now;
  Reply page;
  do {
    Query query;
    query.set_holders_after(page.next_after());
    page = co_await call(cluster, bucket_id, query);
    for (const auto client : page.numbers()) {
      if (before.contains(client)) {
        now[client] = before.at(client) + interval_;
        if (now[client] >= slot_afterlife) co_await evict_client(cluster, bucket_id, client, true);
      } else if (!clients_.contains(client)) {
        // The client may have mounted since this round began.
        const auto has_left = co_await is_gone(cluster, client);
        if (!has_left) continue;
        co_await evict_client(cluster, bucket_id, client, false);
        now[client] = {};
      }
    }
  } while (page.more());
  co_return now;
}

task<void> janitor::run_round(cluster_client& cluster) {
  std::vector<v1::BucketRecord> buckets;
  try {
    co_await expire_clients(cluster);
    buckets = co_await list_file_buckets(cluster);
  } catch (const unanswered&) {
    // No client could renew meanwhile, so all leases begin again.
    for (auto& [id, one] : clients_)
      one.lasted = planted(bug::lease_runs_without_leader) ? one.lasted + interval_ : time{};
    co_return;
  }
  std::map<std::string, absences> seen;
  closed_.clear();
  for (const auto& bucket : buckets) {
    if (settings_of(bucket).restoring()) {
      closed_.push_back(bucket.name());
      continue;
    }
    try {
      auto absent = co_await evict_holders(cluster, bucket.id());
      seen[bucket.id()] = std::move(absent);
      co_await finish_chores(cluster, bucket.id());
    } catch (const unanswered&) {
      // The next round tries this bucket again.
    }
  }
  absences_ = std::move(seen);
}

}  // namespace dunlin::files
