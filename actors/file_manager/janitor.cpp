#include "actors/file_manager/janitor.hpp"

#include "runtime/files/sorting.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/rpc/xdr.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::files {

/// The slots of a client outlive it, because they refuse its requests that are still on their way.
static constexpr std::chrono::minutes slot_afterlife{2};
/// A removed file takes space, so it ends a silent client sooner.
static constexpr std::chrono::hours courtesy_for_removed_files{1};
static constexpr std::size_t spared_clients_max = 4096;
/// The other work of a round waits while a renamed directory gets so many calls.
static constexpr int move_reports_max = 8;
/// A bucket announces its paths for so long, because that slows it. A running watch starts again.
static constexpr std::chrono::milliseconds watched_life = std::chrono::hours(24);

static task<void> finish_chores(cluster_client& cluster, const v1::BucketRecord& bucket) {
  for (survey_pages pages{cluster, bucket.id(), Survey::CHORES}; pages.has_more;) {
    const auto page = co_await pages.next();
    for (const auto& one : page.found())
      co_await finish_chore(cluster, bucket.id(), rpc::reader(one.rest()).u64());
  }
  for (survey_pages pages{cluster, bucket.id(), Survey::SPLITS}; pages.has_more;) {
    const auto page = co_await pages.next();
    for (const auto& one : page.found()) {
      Command command;
      *command.mutable_reshape() = payload_of<Chore>(one);
      command.set_inode(command.reshape().inode());
      for (auto left = command.reshape().kind() == Chore::REPORT_MOVE ? move_reports_max : 1;
           left > 0; --left) {
        tune(cluster, settings_of(bucket), command);
        const auto reply = co_await call(cluster, bucket.id(), command);
        if (reply.chores().empty()) break;
      }
    }
  }
}

/// The debts under one inode that have the same lender. The recoder does not know a segment's file,
/// so the debts of all files in a shard may lie under one inode.
struct repayment {
  task<void> run(cluster_client& cluster, const std::string& bucket_id) const {
    const auto reply = co_await call(cluster, bucket_id, returning.loans(0).key(), returning);
    if (reply.error() == OK) co_await call(cluster, bucket_id, forgetting);
  }

  LoanCommand returning;
  Command forgetting;
};

static task<void> return_loans(cluster_client& cluster, const std::string& bucket_id) {
  for (survey_pages pages{cluster, bucket_id, Survey::DEBTS}; pages.has_more;) {
    const auto page = co_await pages.next();
    std::vector<repayment> all;
    std::map<std::tuple<std::uint64_t, std::string, std::string>, std::size_t> places;
    for (const auto& one : page.found()) {
      const auto inode = rpc::reader(one.rest()).u64();
      const auto loan = payload_of<Loan>(one);
      const auto [place, is_new] =
          places.try_emplace({inode, loan.key(), loan.upload_id()}, all.size());
      auto& its = is_new ? all.emplace_back() : all[place->second];
      its.returning.set_step(LoanCommand::RETURN);
      *its.returning.add_loans() = loan;
      its.forgetting.set_inode(inode);
      its.forgetting.mutable_forget_debts()->add_all(one.rest());
    }
    auto repaying = coro::side_by_side(
        all.size(), [&](std::size_t index) { return all[index].run(cluster, bucket_id); });
    co_await repaying;
  }
}

/// Ends the announcements of a watched bucket if they are that old, which resets its watches.
static task<void> end_announcements(cluster_client& cluster, const std::string& bucket_id,
                                    std::chrono::milliseconds older_than) {
  v1::PartitionQuery query;
  query.mutable_get_bucket_rules()->set_bucket_id(bucket_id);
  auto asking = answered(cluster.ask(cluster_io::to_bucket(bucket_id), query));
  const auto found = co_await asking;
  if (!found.rules().has_watched_ms() ||
      std::abs(found.leader_time_ms() - found.rules().watched_ms()) < older_than.count())
    co_return;
  v1::Command command;
  command.mutable_set_bucket_rules()->set_bucket_id(bucket_id);
  command.mutable_set_bucket_rules()->mutable_rules()->set_watched_ms(0);
  auto ending = answered(cluster.execute(cluster_io::to_bucket(bucket_id), command));
  const auto reply = co_await ending;
  if (reply.status() != v1::CommandReply::OK) throw unanswered{ec::unavailable};
}

janitor::janitor(time interval, metrics& counts, lease_options options)
    : chains(counts),
      interval_(interval),
      counts_(counts),
      options_(std::move(options)),
      recalls_(interval, counts, options_) {
  show_spared();  // the node may have led before
}

void janitor::show_spared() {
  counts_
      .gauge("dunlin_nfs_silent_clients",
             "NFS clients that keep their state beyond their lease. The root partition's leader "
             "counts them.")
      .set(static_cast<double>(spared_.size()));
}

task<bool> janitor::spare(cluster_client& cluster, const Client& client, time silent_for) {
  if (client.confirmed() && silent_for < options_.courtesy()) {
    if (client.lapsed()) co_return true;
    SessionCommand command;
    command.mutable_lapse()->set_client(client.id());
    command.mutable_lapse()->set_renewed_tick(client.renewed_tick());
    const auto reply = co_await call(cluster, command);
    if (reply.error() == OK) report_lapse(counts_, client.address());
    co_return true;
  }
  const auto has_ended = co_await expire_client(cluster, client);
  if (has_ended && !client.lapsed()) report_lapse(counts_, client.address());
  co_return false;
}

task<void> janitor::expire_clients(cluster_client& cluster) {
  std::map<std::uint64_t, silence> seen;
  std::map<std::uint64_t, Client> spared;
  std::vector<Client> with_revoked;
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
      if (lasted >= time(client.lease_ms()) * 4 / 3) {
        const auto stays = co_await spare(cluster, client, lasted);
        if (!stays) continue;
        spared[client.id()] = client;
      }
      seen[client.id()] = {client.renewed_tick(), lasted};
      if (!client.revoked().empty()) with_revoked.push_back(client);
    }
  }
  clients_ = std::move(seen);
  spared_ = std::move(spared);
  recalls_.begin_round(std::move(with_revoked));
  co_await expire_surplus(cluster);
  show_spared();
}

/// Silent clients must not use up the places of new ones.
task<void> janitor::expire_surplus(cluster_client& cluster) {
  std::set<std::pair<time, std::uint64_t>> by_silence;
  for (const auto& one : spared_)
    by_silence.emplace(clients_.at(one.first).lasted, one.first);
  for (auto one = by_silence.rbegin(); spared_.size() > spared_clients_max; ++one) {
    co_await expire_client(cluster, spared_.at(one->second));
    spared_.erase(one->second);
    clients_.erase(one->second);
  }
}

task<void> janitor::expire_keepers(cluster_client& cluster, const std::string& bucket_id) {
  const auto is_due = [this](std::uint64_t id) {
    return spared_.contains(id) && clients_.at(id).lasted >= courtesy_for_removed_files;
  };
  if (std::ranges::none_of(spared_, [&](const auto& one) { return is_due(one.first); })) co_return;
  for (survey_pages pages{cluster, bucket_id, Survey::KEPT_FILES}; pages.has_more;) {
    const auto page = co_await pages.next();
    for (const auto& one : page.found()) {
      const auto keepers = payload_of<Reply::Conflict>(one);
      for (const auto id : keepers.other_clients()) {
        if (!is_due(id)) continue;
        const auto client = std::move(spared_.extract(id).mapped());
        clients_.erase(id);
        co_await expire_client(cluster, client);
      }
    }
  }
}

task<janitor::absences> janitor::evict_holders(cluster_client& cluster,
                                               const std::string& bucket_id,
                                               std::uint64_t& delegations,
                                               std::set<std::uint64_t>& silent) {
  const auto& before = absences_[bucket_id];
  absences now;
  for (survey_pages pages{cluster, bucket_id, Survey::HOLDERS}; pages.has_more;) {
    const auto page = co_await pages.next();
    for (const auto& one : page.found()) {
      const auto client = rpc::reader(one.rest()).u64();
      delegations += payload_of<Holder>(one).delegations();
      if (spared_.contains(client) && payload_of<Holder>(one).states() > 0) silent.insert(client);
      if (before.contains(client)) {
        now[client] = before.at(client) >= slot_afterlife ? time{} : before.at(client) + interval_;
        if (now[client] >= slot_afterlife)
          co_await evict_client(cluster, bucket_id, one.shard(), client, true);
      } else if (!clients_.contains(client)) {
        // The client may have mounted since this round began.
        auto has_left = now.contains(client);
        if (!has_left) has_left = co_await is_gone(cluster, client);
        if (!has_left) continue;
        if (payload_of<Holder>(one).states() > 0)
          co_await evict_client(cluster, bucket_id, one.shard(), client, false);
        now[client] = {};
      }
    }
  }
  co_return now;
}

task<void> janitor::clean_bucket(cluster_client& cluster, const v1::BucketRecord& bucket,
                                 std::map<std::string, absences>& seen, jobs::progress& run) {
  if (settings_of(bucket).restoring()) co_return;
  try {
    co_await expire_keepers(cluster, bucket.id());
    std::uint64_t delegations = 0;
    std::set<std::uint64_t> silent;
    auto absent = co_await evict_holders(cluster, bucket.id(), delegations, silent);
    seen[bucket.id()] = std::move(absent);
    co_await recalls_.look_at(cluster, bucket, delegations);
    co_await chains.forget_decisions(cluster, bucket.id());
    co_await finish_chores(cluster, bucket);
    co_await return_loans(cluster, bucket.id());
    co_await sort_directories(cluster, bucket.id());
    // A silent client may keep a changed file open for a day, and no cache should wait for that.
    // This comes last, because a full disk may refuse it, and the chores above free space.
    const auto has_no_new = std::ranges::includes(silent_holders_[bucket.id()], silent);
    co_await end_announcements(cluster, bucket.id(), has_no_new ? watched_life : time{});
    silent_holders_[bucket.id()] = std::move(silent);
    run.add(1);
  } catch (const jobs::failure& met) {
    // A large removal takes several rounds, and a bucket that is being deleted may be sealed.
    if (met.code == ec::overloaded)
      run.more = true;
    else if (bucket.state() != v1::BucketRecord::DELETING)
      throw;
  }
}

task<void> janitor::run_round(cluster_client& cluster, jobs::progress& run) {
  try {
    co_await expire_clients(cluster);
    buckets_ = co_await list_file_buckets(cluster);
  } catch (const jobs::failure& met) {
    run.fail("NFS sessions", met.why);
    // No client could renew meanwhile, so all leases begin again.
    for (auto& [id, one] : clients_)
      one.lasted = planted(bug::lease_runs_without_leader) ? one.lasted + interval_ : time{};
    co_return;
  }
  std::map<std::string, absences> seen;
  auto cleaning = jobs::for_each_bucket(
      buckets_, run, [&](const auto& one) { return clean_bucket(cluster, one, seen, run); });
  co_await cleaning;
  absences_ = std::move(seen);
  std::erase_if(silent_holders_, [](const auto& one) { return one.second.empty(); });
  co_await recalls_.end_round(cluster, buckets_);
}

}  // namespace dunlin::files
