#include "runtime/client/lease_board.hpp"

#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::cluster_io {

namespace {

/// Each hit pays for one renewal, so renewals never cost more messages than the hits save.
constexpr int unspent_hits_max = 16;
/// After a recovery of the root partition, a new partition may get the id of a lost one, and begin
/// with a lower term. By this time, no earlier grant is still valid.
constexpr std::chrono::seconds silence_max{10};

using recall_flag = std::atomic<bool>;

auto order_of(const v1::LeaseSession& id) { return std::pair(id.term(), id.number()); }

}  // namespace

/// All leases that end at the same time. One that has been replaced never holds again.
struct lease_board::session {
  std::atomic<time::rep> until = 0;
  std::atomic<bool> can_be_confirmed = false, is_replaced = false;
  std::unordered_map<std::uint64_t, std::weak_ptr<recall_flag>> rows;
  std::size_t sweep_at = 0;

  std::shared_ptr<recall_flag> flag_of(std::uint64_t row) {
    constexpr std::size_t sweep_min = 1024;
    if (rows.size() >= sweep_at) {
      std::erase_if(rows, [](const auto& one) { return one.second.expired(); });
      sweep_at = std::max(sweep_min, 2 * rows.size());
    }
    auto& known = rows[row];
    auto flag = known.lock();
    if (!flag) known = flag = std::make_shared<recall_flag>(false);
    return flag;
  }
};

/// What the node knows of one partition's leader.
struct lease_board::lender {
  partition_id partition = 0;
  node_id confirmer;  ///< empty: the leases hold by the clock
  v1::LeaseSession id;
  std::uint64_t recalls = 0;
  std::shared_ptr<session> current = std::make_shared<session>();
  time heard_at{};
  std::optional<time> renew_at;
  std::atomic<int> unspent_hits = 0;
  std::atomic<bool> is_renewing = false;

  void drop_leases() {
    current->is_replaced = true;
    confirmer.clear();
    current->rows.clear();
    current = std::make_shared<session>();
    renew_at.reset();
  }

  v1::RenewLeases taken() const {
    v1::RenewLeases made;
    *made.mutable_session() = id;
    made.set_recalls(recalls);
    return made;
  }
};

// A grant sets its recalls before it moves the end, so they are read in the other order.
bool lease_board::lease::holds() const {
  return board_->now().count() < during_->until && !is_recalled();
}

bool lease_board::lease::is_recalled() const {
  return during_->is_replaced ||
         std::ranges::any_of(is_recalled_, [](const auto& flag) { return flag->load(); });
}

partition_id lease_board::lease::partition() const { return from_->partition; }

lease_board::item::item(std::shared_ptr<lease_board> board, std::string_view type, std::string key,
                        std::shared_ptr<const lease> under, cache_answer answer)
    : board_{std::move(board)},
      type_{type},
      key_{std::move(key)},
      lease_{std::move(under)},
      answer_{std::move(answer)} {
  answer_.from_cache = answer_.confirmed = true;
  answer_.lease = lease_;
  auto& table = board_->items_.at(type_);
  const std::scoped_lock lock(table.guard);
  table.all.erase(key_);
  table.all.emplace(key_, this);
}

lease_board::item::~item() {
  auto& table = board_->items_.find(type_)->second;
  const std::scoped_lock lock(table.guard);
  if (const auto found = table.all.find(key_); found != table.all.end() && found->second == this)
    table.all.erase(found);
}

lease_board::lease_board(v1::LeaseHolder name, std::function<time()> clock)
    : name_{std::move(name)}, clock_{std::move(clock)} {}

void lease_board::add_type(std::string_view type, watcher watch) {
  items_[type].watch = std::move(watch);
}

std::optional<cache_answer> lease_board::find(std::string_view type, std::string_view key) {
  const auto of_type = items_.find(type);
  if (of_type == items_.end()) return std::nullopt;
  auto& table = of_type->second;
  std::shared_lock lock(table.guard);
  const auto found = table.all.find(key);
  if (found == table.all.end()) return std::nullopt;
  auto& held = *found->second;
  const auto& under = *held.lease_;
  const auto holds = under.holds();
  if (!holds && (!under.during_->can_be_confirmed || under.is_recalled())) return std::nullopt;
  held.is_used_.store(true, std::memory_order_relaxed);
  auto answer = held.answer_;
  lock.unlock();
  answer.confirmed = holds;
  if (!holds) return answer;
  earn_renewal(*under.from_);
  count_hit(table, key, answer);
  return answer;
}

void lease_board::count_hit(item_table& table, std::string_view key, const cache_answer& answer) {
  DUNLIN_REACHED("lease.hit");
  ++table.hits;
  if (!answer.record && !answer.reply) ++table.absent_hits;
  if (table.watch) table.watch(key, answer);
}

void lease_board::count_hit(const leased_item& confirmed) {
  auto answer = confirmed.answer;
  answer.confirmed = true;
  count_hit(items_.at(confirmed.type), confirmed.key, answer);
}

void lease_board::forget(std::string_view type) {
  auto& table = items_.at(type);
  const std::scoped_lock lock(table.guard);
  table.all.clear();
}

lease_board::hit_counts lease_board::hits(std::string_view type) const {
  const auto& table = items_.at(type);
  return {table.hits, table.absent_hits};
}

void lease_board::earn_renewal(lender& from) {
  if (from.unspent_hits < unspent_hits_max) ++from.unspent_hits;
  if (!from.is_renewing && !from.is_renewing.exchange(true) && wake_) wake_(from.partition);
}

lease_board::lender& lease_board::lender_of(partition_id partition) {
  auto& known = lenders_[partition];
  if (!known) {
    known = std::make_shared<lender>();
    known->partition = partition;
  }
  return *known;
}

/// Returns false if they are of an earlier session, or of another life of this node.
bool lease_board::take_recalls(lender& from, const v1::LeaseRecalls& recalls) {
  const auto listed = static_cast<std::uint64_t>(recalls.rows_size());
  if (recalls.life() != name_.life() || listed > recalls.count()) return false;
  if (order_of(recalls.session()) != order_of(from.id)) {
    if (order_of(recalls.session()) < order_of(from.id) && now() - from.heard_at < silence_max)
      return false;
    from.drop_leases();
    from.id = recalls.session();
    from.recalls = recalls.count();
  }
  from.heard_at = now();
  const auto before = recalls.count() - listed;
  if (from.recalls < before) from.drop_leases();
  for (auto i = std::max(from.recalls, before) - before; i < listed; ++i)
    if (const auto row = from.current->rows.extract(recalls.rows(static_cast<int>(i))))
      if (const auto is_recalled = row.mapped().lock()) *is_recalled = true;
  from.recalls = std::max(from.recalls, recalls.count());
  return true;
}

std::optional<v1::RenewLeases> lease_board::take(const v1::LeaseRecalls& recalls) {
  const std::scoped_lock lock(guard_);
  auto& from = lender_of(recalls.partition());
  if (!take_recalls(from, recalls)) return std::nullopt;
  return from.taken();
}

lease_board::loan lease_board::loan_from(partition_id partition) {
  const std::scoped_lock lock(guard_);
  const auto& from = lender_of(partition);
  return {from.confirmer, from.taken()};
}

void lease_board::drop(partition_id partition, const v1::LeaseSession& session) {
  const std::scoped_lock lock(guard_);
  if (auto& from = lender_of(partition); order_of(from.id) == order_of(session)) from.drop_leases();
}

std::shared_ptr<const lease_board::lease> lease_board::take(const v1::LeaseGrant& grant,
                                                            time asked_at) {
  const std::scoped_lock lock(guard_);
  const auto partition = grant.recalls().partition();
  auto& from = lender_of(partition);
  if (!take_recalls(from, grant.recalls())) return nullptr;
  if (grant.recalls().count() < from.recalls) {
    DUNLIN_REACHED("lease.grant_overtaken");
    if (!planted<"overtaken_grant_used">()) return nullptr;
  }
  from.confirmer = grant.lender();
  from.current->can_be_confirmed = !from.confirmer.empty();
  const time valid{static_cast<time::rep>(grant.valid_us())};
  if (valid == time{}) {
    from.renew_at.reset();
  } else if ((asked_at + valid).count() > from.current->until) {
    from.current->until = (asked_at + valid).count();
    from.renew_at = asked_at + valid / 2;
  }
  if (grant.rows().empty()) return nullptr;
  auto made = std::make_shared<lease>();
  made->board_ = shared_from_this();
  made->from_ = lenders_.at(partition);
  made->during_ = from.current;
  made->is_recalled_.reserve(static_cast<std::size_t>(grant.rows_size()));
  for (const auto row : grant.rows())
    made->is_recalled_.push_back(from.current->flag_of(row));
  return made;
}

std::optional<lease_board::time> lease_board::next_renewal(partition_id partition) {
  const std::scoped_lock lock(guard_);
  auto& from = lender_of(partition);
  if (from.renew_at && from.unspent_hits > 0) return from.renew_at;
  from.is_renewing = false;
  return std::nullopt;
}

v1::RenewLeases lease_board::begin_renewal(partition_id partition) {
  const std::scoped_lock lock(guard_);
  auto& from = lender_of(partition);
  --from.unspent_hits;
  // The leader's own lease may not have moved on yet, so another try follows before the end.
  constexpr std::chrono::milliseconds pause_min{10};
  const auto left = time{from.current->until} - now();
  from.renew_at = now() + std::max<time>(left / 2, pause_min);
  return from.taken();
}

void lease_board::give_up_renewal(partition_id partition) {
  const std::scoped_lock lock(guard_);
  lender_of(partition).unspent_hits = 0;
}

}  // namespace dunlin::cluster_io
