#include "tests/trials/files/volume_workload.hpp"

#include "tests/trials/files/file_model.hpp"
#include "tests/trials/files/volume_scene.hpp"
#include "tests/trials/rest_checks.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

static constexpr std::uint64_t volume_bytes = 5000, volume_objects = 7;
static constexpr std::array volume_names{"volume-tight", "volume-changing", "volume-unlimited"};

volume_workload::volume_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() * 7919 + 88) {}

void volume_workload::begin(std::string bucket_id) {
  bucket_id_ = std::move(bucket_id);
  auto& client = mount_.emplace(cluster_, "nfs-volumes", random_()).client;
  const auto root = await_in(cluster_, client.mount("files"));
  for (const auto* name : volume_names)
    items_.push_back({name, nullptr, await_in(cluster_, client.mkdir(root, name))});
  for (auto top = items_.begin(); top->parent == nullptr; ++top)
    await_in(cluster_, create(false, *top));
  set_limit(tight, volume_bytes);
  fill_expiring_bucket();
  tasks_.emplace_back(guarded(change_trees())).start();
  tasks_.emplace_back(guarded(change_quota())).start();
}

void volume_workload::fill_expiring_bucket() {
  create_file_bucket(cluster_, "expiring");
  const auto put = [&](const std::string& path, const std::string& query, const std::string& body) {
    const auto status = put_with_retries(cluster_, path, query, body);
    if (status != 200) mistakes_.push_back(fmt::format("{} answers {}", path, status));
  };
  for (const auto* key : {"kept", "old/a", "old/b/c", "older"})
    put(std::string("/expiring/") + key, "", "x");
  put("/expiring", "lifecycle=",
      "<LifecycleConfiguration><Rule><Filter><Prefix>old/</Prefix></Filter><Status>Enabled</Status>"
      "<Expiration><Date>2001-01-01T00:00:00Z</Date></Expiration></Rule></LifecycleConfiguration>");
}

void volume_workload::await_expiry() {
  const auto list = [&] {
    return cluster_.call(cluster_.access_nodes().front(), "GET", "/expiring").body;
  };
  const auto has = [](const std::string& xml, const char* key) {
    return xml.find(std::string("<Key>") + key) != xml.npos;
  };
  const auto is_late = [&](const std::string& xml) {
    return !has(xml, "kept") || (has(xml, "old/") && collects_soon(cluster_));
  };
  auto listed = list();
  for (int attempt = 0; attempt < 24 && is_late(listed); ++attempt) {
    cluster_.time().run_for(5s);
    listed = list();
  }
  expect_of_files(!is_late(listed) && has(listed, "older"),
                  "a lifecycle rule has not removed exactly its files: " + listed);
}

task<void> volume_workload::guarded(task<void> work) {
  ++running_;
  try {
    co_await work;
  } catch (const std::runtime_error& wrong) {
    mistakes_.emplace_back(wrong.what());
  } catch (const files::refusal& why) {
    mistakes_.push_back("an operation failed with " + Error_Name(why.code));
  }
  if (--running_ == 0) mount_->channel->disconnect();
}

coro::async<bool> volume_workload::pause(std::uint64_t ms_max) {
  return coro::async<bool>{[this, span = 1ms * (random_() % ms_max)](auto done) {
    cluster_.time().events().after(span, [done] { done(true); });
  }};
}

auto volume_workload::any_item(bool is_directory) -> item& {
  std::vector<item*> all;
  for (auto& one : items_)
    if (one.is_directory == is_directory) all.push_back(&one);
  return *all[random_() % all.size()];
}

auto volume_workload::volume_of(const item& one) const -> volume {
  if (one.parent) return volume_of(*one.parent);
  return static_cast<volume>(std::ranges::find(volume_names, one.name) - volume_names.begin());
}

std::pair<std::uint64_t, std::uint64_t> volume_workload::usage_of(volume which) const {
  std::pair<std::uint64_t, std::uint64_t> sum;
  for (const auto& one : items_)
    if (volume_of(one) == which) sum = {sum.first + one.size, sum.second + 1};
  return sum;
}

bool volume_workload::judge(files::Error outcome, volume which, std::uint64_t bytes,
                            std::uint64_t objects) {
  const auto map = cluster_.layout();
  was_split_ = was_split_ || std::ranges::any_of(map.partitions(), [&](const auto& one) {
                 return one.from().size() > bucket_id_.size() && one.from().starts_with(bucket_id_);
               });
  const auto grows = which == tight && bytes + objects > 0;
  files::require(outcome == files::OK || (outcome == files::ERR_DQUOT && grows), outcome);
  const auto used = usage_of(tight);
  const auto fits = used.first + bytes <= volume_bytes && used.second + objects <= volume_objects;
  expect_of_files(!grows || was_split_ || fits == (outcome == files::OK),
                  fmt::format("{} more bytes and {} objects beside {} and {} have got {}", bytes,
                              objects, used.first, used.second, Error_Name(outcome)));
  return outcome == files::OK;
}

task<void> volume_workload::create(bool is_directory, const item& parent) {
  item made{fmt::format("item-{}", random_()), &parent, {}, is_directory};
  auto& client = mount_->client;
  auto outcome = files::OK;
  try {
    auto making = is_directory ? client.mkdir(parent.remote, made.name)
                               : client.open(parent.remote, made.name);
    made.remote = co_await making;
  } catch (const files::refusal& why) {
    outcome = why.code;
  }
  if (!judge(outcome, volume_of(parent), 0, 1)) co_return;
  if (!is_directory) co_await client.close(made.remote);
  made.remote = {made.remote.handle};
  items_.push_back(std::move(made));
}

task<void> volume_workload::resize(item& file) {
  const auto size = random_() % volume_bytes;
  const auto outcome = co_await status_of(mount_->client.truncate(file.remote, size));
  if (judge(outcome, volume_of(file), size - std::min(size, file.size), 0)) file.size = size;
}

task<void> volume_workload::move(item& one, const item& to) {
  for (const auto* above = &to; above; above = above->parent)
    if (above == &one) co_return;
  const auto from = volume_of(one), into = volume_of(to);
  auto renaming =
      status_of(mount_->client.rename(one.parent->remote, one.name, to.remote, one.name));
  const auto outcome = co_await renaming;
  if (one.is_directory && from != into && (from == tight || into == tight))
    co_return expect_of_files(outcome == files::ERR_XDEV, "a directory has crossed a border");
  if (one.is_directory && outcome == files::ERR_XDEV && (from == changing || into == changing))
    co_return;
  if (judge(outcome, into, from == into ? 0 : one.size, from == into ? 0 : 1)) one.parent = &to;
}

task<void> volume_workload::change_trees() {
  while (!is_stopping_) {
    const auto choice = random_() % 8;
    auto& one = any_item(choice % 2 == 0);
    if (choice == 0 || choice == 2)
      co_await create(choice == 0, one);
    else if (choice == 1 || choice == 3)
      co_await resize(one);
    else if (one.parent)
      co_await move(one, any_item(true));
    co_await pause(2500);
  }
  co_await status_of(mount_->client.unmount());  // a repeat finds the session gone
}

/// It leaves an order unfinished whenever that needs several steps or fails.
task<void> volume_workload::change_quota() {
  for (auto sets = true; !is_stopping_; sets = !sets) {
    co_await pause(16'000);
    const auto through = cluster_.any_access_node(random_);
    if (!cluster_.runs(through)) continue;
    const auto action = sets ? files::BucketOrder::SET_QUOTA : files::BucketOrder::RESET_QUOTA;
    auto ordering = give_bucket_order(
        cluster_, through, quota_order(action, "files", volume_names[changing], 1U << 30U));
    co_await ordering;
  }
}

files::BucketReport::DirectoryQuota volume_workload::set_limit(volume which, std::uint64_t bytes) {
  const auto order = quota_order(files::BucketOrder::SET_QUOTA, "files", volume_names[which], bytes,
                                 which == tight ? volume_objects : UINT64_MAX);
  files::BucketReport report;
  for (int attempt = 0; attempt < 30; ++attempt, cluster_.time().run_for(1s)) {
    report = order_bucket(cluster_, cluster_.access_nodes().front(), order);
    if (!report.quotas().empty()) return report.quotas(0);
  }
  throw std::runtime_error{"a quota cannot be set: " + report.refusal()};
}

void volume_workload::fill_up() {
  constexpr std::uint64_t room = 1000;
  std::vector<const item*> own;
  for (const auto& one : items_)
    if (!one.is_directory && volume_of(one) == tight) own.push_back(&one);
  if (own.empty()) return;
  virtual_mount last(cluster_, "nfs-volumes-filler");
  await_in(cluster_, last.client.mount("files"));
  const auto grow = [&](const item& file, std::uint64_t bytes) {
    return await_in(cluster_, status_of(last.client.truncate(file.remote, file.size + bytes)));
  };
  set_limit(tight, usage_of(tight).first + room);
  cluster_.time().run_for(3s);
  const auto beyond = grow(*own[0], room + 1), within = grow(*own[0], room);
  cluster_.time().run_for(3s);
  const auto is_full = std::all_of(own.begin() + 1, own.end(), [&](const item* other) {
    return grow(*other, 1) == files::ERR_DQUOT;
  });
  await_in(cluster_, status_of(last.client.unmount()));
  last.channel->disconnect();
  expect_of_files(beyond == files::ERR_DQUOT && within == files::OK,
                  "a directory cannot be filled to exactly its limit");
  expect_of_files(is_full, "a partition takes bytes 3 s after the directory has become full");
}

std::vector<std::string> volume_workload::finish() {
  if (!finished() || !mistakes_.empty()) return mistakes_;
  try {
    for (const auto which : {tight, changing}) {
      const auto said = set_limit(which, 1U << 30U);
      const auto used = usage_of(which);
      expect_of_files(
          said.bytes() == used.first && said.objects() == used.second,
          fmt::format("{} has {} bytes and {} objects, but its quota counts {} and {}",
                      volume_names[which], used.first, used.second, said.bytes(), said.objects()));
    }
    fill_up();
    await_expiry();
  } catch (const std::runtime_error& wrong) {
    mistakes_.emplace_back(wrong.what());
  }
  return mistakes_;
}

}  // namespace dunlin::testkit
