#include "tests/trials/files/file_workload.hpp"
#include "actors/partition/files/piece.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

file_workload::file_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() * 7919 + 58), pause_([this](auto span) {
        return coro::async<bool>{[this, span](auto done) {
          cluster_.time().events().after(span, [done] { done(true); });
        }};
      }) {}

void file_workload::begin() {
  bucket_id_ = create_file_bucket(cluster_, "files", encryption_ == encryption::from_the_start);
  files::BucketOrder small;
  small.set_action(files::BucketOrder::TUNE);
  small.set_bucket("files");
  small.mutable_files()->set_leaf_entries(2 + random_() % 5);
  small.mutable_files()->set_patches(random_() % 2 == 0 ? 8 : files::usual_patches);
  order_bucket(cluster_, cluster_.access_nodes().front(), small);
  fill_object_bucket();
  tasks_.emplace_back(guarded(convert_bucket())).start();
  if (cluster_.shape().reshaped) tasks_.emplace_back(guarded(split_bucket())).start();
  for (const auto work :
       {&file_workload::follow_model, &file_workload::count_under_lock,
        &file_workload::count_under_lock, &file_workload::read_through_cache,
        &file_workload::rename_in_storms, &file_workload::rename_in_storms,
        &file_workload::crowd_a_directory, &file_workload::follow_acl_model,
        &file_workload::patch_a_shared_cell, &file_workload::patch_a_shared_cell}) {
    auto& mount = mounts_.emplace_back(cluster_, fmt::format("nfs-{}", mounts_.size()), random_());
    tasks_.emplace_back(guarded(run_client(mount, work), &mount)).start();
  }
  if (encryption_ != encryption::never) tasks_.emplace_back(guarded(change_keys())).start();
  if (encryption_ == encryption::from_the_start)
    tasks_.emplace_back(guarded(watch_disks())).start();
}

task<void> file_workload::run_client(virtual_mount& mount, role work) {
  const auto root = co_await mount.client.mount("files");
  co_await (this->*work)(mount.client, root);
  co_await status_of(mount.client.unmount());  // a repeat finds the session gone
}

void file_workload::expect_no_old_intents() {
  const auto before = bucket_rows(cluster_).of(files::tables::intents);
  if (before.empty()) return;
  // The time counts from when the partitions answer, whose followers may need a snapshot first.
  for (int attempt = 0; attempt < 3; ++attempt)
    if (cluster_.call(cluster_.any_access_node(random_), "GET", "/files").status < 500) break;
  cluster_.time().run_for(10s);
  const auto after = bucket_rows(cluster_);
  for (const auto& [row, value] : before)
    if (row.starts_with(keys::bucket(bucket_id_)) && after.of(files::tables::intents).contains(row))
      mistakes_.emplace_back("an intent is older than 10 s");
}

task<void> file_workload::guarded(task<void> work, virtual_mount* mount) {
  try {
    co_await work;
  } catch (const std::runtime_error& wrong) {
    mistakes_.emplace_back(wrong.what());
  } catch (const files::refusal& why) {
    mistakes_.push_back("an operation failed with " + Error_Name(why.code));
  } catch (const rpc::bad_xdr&) {
    mistakes_.emplace_back("a reply is malformed");
  }
  if (mount) mount->channel->disconnect();
  ++ended_;
}

task<void> file_workload::follow_model(nfs::client& client, const nfs::remote_file& root) {
  const auto directory = co_await client.mkdir(root, "model");
  file_model model(client, directory, random_(), pause_);
  for (int step = 1; !is_stopping_; ++step) {
    co_await model.step();
    if (step % 8 == 0) co_await get_from_model(model);
    if (step % 16 == 4) co_await put_and_read(client, root);
    co_await pause_(400ms);
  }
  co_await model.check_all();
}

task<void> file_workload::count_under_lock(nfs::client& client, const nfs::remote_file& root) {
  auto opening = client.open(root, "counter");
  const auto file = co_await opening;
  while (!is_stopping_) {
    co_await pause_(1ms * (random_() % 3000));
    nfs::remote_file locked;
    try {
      locked = co_await client.lock(file, 0, 1);
    } catch (const files::refusal& why) {
      // The server asks for a retry if the holder has unmounted since the conflict.
      if (why.code != files::ERR_DENIED && why.code != files::ERR_DELAY) throw;
      continue;
    }
    expect_of_files(!std::exchange(is_locked_, true), "two clients hold the same lock");
    auto reading = read_patiently(client, locked, 0, pause_);
    const auto found = co_await reading;
    expect_of_files(found == counter_, "a write under a lock is lost");
    co_await pause_(500ms);
    auto writing = write_patiently(client, locked, found.size(), "+", pause_);
    co_await writing;
    counter_ += '+';
    is_locked_ = false;
    co_await client.unlock(locked, 0, 1);
  }
  co_await client.close(file);
}

/// The concurrent writes share batches. The node consolidates them while the client reads.
task<void> file_workload::read_through_cache(nfs::client& client, const nfs::remote_file& root) {
  constexpr std::size_t pieces = 24, piece_bytes = 300;
  constexpr std::uint64_t start = 2 * files::cell_bytes - pieces / 2 * piece_bytes;
  const auto bytes = marked_bytes(random_(), pieces * piece_bytes);
  const nfs::open_options to_read{.access = files::share_read};
  co_await pause_(1ms * (random_() % 20'000));
  auto creating = client.open(root, "scattered");
  const auto file = co_await creating;
  std::vector<task<void>> writes;
  for (std::size_t at = 0; at < bytes.size(); at += piece_bytes)
    writes
        .emplace_back(
            write_patiently(client, file, start + at, bytes.substr(at, piece_bytes), pause_))
        .start();
  while (!std::ranges::all_of(writes, &task<void>::done))
    co_await pause_(100ms);
  std::ranges::for_each(writes, &task<void>::take);
  auto reopening = client.open(file, "", to_read);
  co_await reopening;
  while (!is_stopping_) {
    co_await pause_(1ms * (random_() % 4000));
    const auto skipped = random_() % 2 * bytes.size() / 2;
    auto reading = read_patiently(client, file, start + skipped, pause_);
    const auto found = co_await reading;
    expect_of_files(found == bytes.substr(skipped), "scattered writes have other bytes");

    const auto counted = counter_.size();
    auto opening = client.open(root, "counter", to_read);
    const auto counter = co_await opening;
    auto counting = read_patiently(client, counter, 0, pause_);
    const auto seen = co_await counting;
    expect_of_files(seen.size() >= counted, "an open does not see an earlier write");
  }
}

/// Gives up early, because the NFS client must not fall silent for a whole lease.
coro::async<virtual_cluster::answer> file_workload::s3(const std::string& method,
                                                       const std::string& target,
                                                       const std::string& body,
                                                       std::uint64_t from) {
  const auto mark = target.find('?');
  std::vector<http::header> headers;
  if (from > 0) headers.push_back({"Range", fmt::format("bytes={}-", from)});
  return coro::async<virtual_cluster::answer>{[=, this](auto done) {
    cluster_.send(cluster_.any_access_node(random_), method, target.substr(0, mark),
                  mark == target.npos ? "" : target.substr(mark + 1), body, done, headers);
    cluster_.time().events().after(3s, [done] { done({}); });
  }};
}

task<void> file_workload::get_from_model(const file_model& model) {
  const auto all = model.paths();
  const auto one = std::next(all.begin(), static_cast<std::ptrdiff_t>(random_() % all.size()));
  auto getting = s3("GET", "/files/model/" + one->first, "", one->second->start);
  const auto got = co_await getting;
  const auto is_served = got.status == 200 || got.status == 206;
  expect_of_files(
      is_served ? got.body == one->second->bytes : got.status != 404 && got.status != 416,
      fmt::format("S3 has another {} (status {})", one->first, got.status));
}

task<void> file_workload::put_and_read(nfs::client& client, const nfs::remote_file& root) {
  const auto name = fmt::format("put-{}", random_());
  const auto length = random_() % 30'000;
  const auto body = marked_bytes(random_(), length);
  const auto path = "/files/" + name;
  if (random_() % 2 == 0) {
    const auto is_stored = co_await upload_in_parts(path, body);
    if (!is_stored) co_return;
  } else {
    auto putting = s3("PUT", path, body);
    const auto put = co_await putting;
    if (put.status != 200) co_return;
  }
  const auto file = co_await client.look_up(root, name);
  auto reading = read_patiently(client, file, 0, pause_);
  const auto bytes = co_await reading;
  expect_of_files(bytes == body, "NFS reads other bytes than S3 has stored");
  if (random_() % 2 == 0) co_await client.remove(root, name);
}

}  // namespace dunlin::testkit
