#include "tests/trials/quota_workload.hpp"

#include "messages/bucket_hash.hpp"

#include <fmt/format.h>

#include <memory>

namespace dunlin::testkit {

namespace {

constexpr std::uint64_t tight_bytes = 6000;
constexpr std::uint64_t tight_objects = 4;
constexpr std::uint64_t tight_keys = 6;
constexpr std::uint64_t quota_pause_ms_max = 4000;

bool is_over_quota(const virtual_cluster::answer& seen) {
  return seen.status == 403 && seen.body.find("<Code>QuotaExceeded<") != std::string::npos;
}

}  // namespace

quota_workload::quota_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() + 2323) {}

std::string quota_workload::id_of(const std::string& name) {
  const auto root = cluster_.state(cluster_.leader_of(0), 0);
  v1::BucketRecord bucket;
  bucket.ParseFromString(root->get(table::buckets, name).value());
  return bucket.id();
}

// The steward may be handing the bucket over to another partition just now.
void quota_workload::expect_done(const v1::Command& command) {
  constexpr int tries = 20;
  using answer = v1::CommandReply;
  for (auto turn = 0; turn < tries; ++turn) {
    const auto partition =
        command.has_set_quota() ? cluster_.partition_of(command.set_quota().bucket_id()) : 0;
    const auto said = std::make_shared<std::optional<answer::Status>>();
    cluster_.execute(cluster_.access_nodes().front(), partition, command,
                     [said](const auto& reply) {
                       if (reply) *said = reply->status();
                     });
    cluster_.time().run_until([&] { return said->has_value(); }, std::chrono::seconds(30));
    if (*said == answer::OK) return;
    if (*said != answer::WRONG_PARTITION) break;
    cluster_.time().run_for(std::chrono::milliseconds(250));
  }
  mistakes_.emplace_back("the quota could not be set");
}

void quota_workload::begin(const std::vector<std::string>& others) {
  if (cluster_.call(cluster_.access_nodes().front(), "PUT", "/tight").status != 200)
    return mistakes_.push_back("the bucket could not be made");
  for (const auto& name : others)
    others_.push_back(id_of(name));
  const auto& tight = tight_ = id_of("tight");
  v1::Command limit, mark;
  limit.mutable_set_quota()->set_bucket_id(tight);
  limit.mutable_set_quota()->mutable_limits()->set_bytes(tight_bytes);
  limit.mutable_set_quota()->mutable_limits()->set_objects(tight_objects);
  expect_done(limit);
  mark.mutable_change_bucket()->set_name("tight");
  mark.mutable_change_bucket()->set_id(tight);
  mark.mutable_change_bucket()->add_set()->set_kind(v1::BucketSetting::QUOTA);
  // Without the mark every refusal is the command's.
  if (below(2) == 0) expect_done(mark);
  for (const auto step : {&quota_workload::write, &quota_workload::write, &quota_workload::count}) {
    ++open_;
    go_on(step);
  }
}

void quota_workload::go_on(void (quota_workload::*step)()) {
  cluster_.time().events().after(std::chrono::milliseconds(below(quota_pause_ms_max)),
                                 [this, step] {
                                   if (stopped_)
                                     --open_;
                                   else
                                     (this->*step)();
                                 });
}

void quota_workload::write() {
  const auto map = cluster_.layout();
  was_split_ = was_split_ || std::ranges::any_of(map.partitions(), [&](const auto& one) {
                 return one.from().size() > tight_.size() && one.from().starts_with(tight_);
               });
  const auto choice = below(6);
  const std::string method = choice == 0 ? "GET" : choice == 1 ? "DELETE" : "PUT";
  const auto path = method == "GET" ? "/tight" : fmt::format("/tight/{}", below(tight_keys));
  const std::string body(method == "PUT" ? below(tight_bytes / 2) : 0, 'q');
  cluster_.send(
      cluster_.any_access_node(random_), method, path, "", body,
      [this, method](const virtual_cluster::answer& seen) {
        if (method == "GET" && seen.status == 200) bytes_listed(seen);
        if (seen.status > 400 && seen.status < 500 && !(method == "PUT" && is_over_quota(seen)))
          mistakes_.push_back(fmt::format("a {} answered {}", method, seen.body));
        go_on(&quota_workload::write);
      });
}

void quota_workload::count() {
  const auto& other = others_[below(others_.size())];
  v1::Command command;
  command.mutable_set_quota()->set_bucket_id(other);
  command.mutable_set_quota()->set_rows_max(static_cast<std::uint32_t>(1 + below(30)));
  command.mutable_set_quota()->set_remove(below(8) == 0);
  cluster_.execute(cluster_.any_access_node(random_), cluster_.partition_of(other), command,
                   [this](const auto&) { go_on(&quota_workload::count); });
}

std::uint64_t quota_workload::bytes_listed(const virtual_cluster::answer& listing) {
  constexpr std::string_view size = "<Size>";
  std::uint64_t bytes = 0, objects = 0;
  for (auto at = listing.body.find(size); at != std::string::npos;
       at = listing.body.find(size, at + 1)) {
    bytes += std::stoull(listing.body.substr(at + size.size(), 20));
    ++objects;
  }
  // Only the quota of a bucket in one partition is exact.
  if (!was_split_ && (bytes > tight_bytes || objects > tight_objects))
    mistakes_.push_back(fmt::format("{} objects with {} bytes are over the quota", objects, bytes));
  return bytes;
}

void quota_workload::fill_up() {
  if (was_split_) return;
  const auto through = cluster_.access_nodes().front();
  // Three stay at most, so the next one is not one too many.
  for (std::uint64_t key = tight_objects - 1; key < tight_keys; ++key)
    cluster_.call(through, "DELETE", fmt::format("/tight/{}", key));
  const auto room =
      tight_bytes - std::min(tight_bytes, bytes_listed(cluster_.call(through, "GET", "/tight")));
  const auto put = [&](std::uint64_t bytes) {
    // A connection that has rested since its access node lost power is reset when it is used.
    virtual_cluster::answer seen;
    for (int tries = 0; tries < 3 && seen.status == 0; ++tries)
      seen = cluster_.call(through, "PUT", "/tight/last", "", std::string(bytes, 'q'));
    return seen;
  };
  if (const auto seen = put(room + 1); !is_over_quota(seen))
    mistakes_.push_back(fmt::format("a byte more than its room answered {}", seen.status));
  if (const auto seen = put(room); seen.status != 200)
    mistakes_.push_back(fmt::format("the {} bytes of its room answered {}", room, seen.status));
}

}  // namespace dunlin::testkit
