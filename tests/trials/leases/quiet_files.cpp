// The NFS side of quiet items. Each access node has one client.
#include "tests/trials/leases/quiet_items.hpp"

#include "messages/cluster_map.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>

namespace dunlin::testkit {

using coro::task;

std::size_t quiet_items::add_file(quiet_kind kind, const std::string& bucket) {
  constexpr std::array paths{"",           "attributes", "contents",
                             "names/name", "download",   "up/down/file"};
  if (mounts_.empty()) await_in(cluster_, mount(bucket));
  items_.push_back(
      {.kind = kind,
       .path = fmt::format("/{}/quiet/{}", bucket, paths.at(static_cast<std::size_t>(kind)))});
  await_in(cluster_, create_file(items_.back()));
  return items_.size() - 1;
}

task<void> quiet_items::mount(std::string bucket) {
  nfs::remote_file root;
  std::size_t address = 0;
  for (const auto& node : cluster_.topology().nodes) {
    if (maps::has(nodes_, node.name)) {
      auto& made =
          mounts_.try_emplace(node.name, cluster_, "nfs-quiet-" + node.name, address).first->second;
      auto mounting = made.client.mount(bucket);
      root = co_await mounting;
    }
    if (node.nfs) ++address;
  }
  auto making = mounts_.begin()->second.client.mkdir(root, "quiet");
  home_ = co_await making;
}

task<void> quiet_items::create_file(item_state& one) {
  const auto& through = mounts_.begin()->first;
  auto& client = mounts_.begin()->second.client;
  const auto file_name = one.kind == quiet_kind::name ? std::string("linked")
                                                      : one.path.substr(one.path.rfind('/') + 1);
  one.directory = home_;
  if (one.kind == quiet_kind::name) one.directory = co_await client.mkdir(home_, "names");
  if (one.kind == quiet_kind::path) {
    const auto upper = co_await client.mkdir(home_, "up");
    one.directory = co_await client.mkdir(upper, "down");
  }
  const auto created = co_await client.open(one.directory, file_name);
  co_await client.close(created);
  one.file.handle = created.handle;

  register_operation first;
  first.writes = true;
  first.value = next_value(one);
  auto filling = one.kind == quiet_kind::path ? client.write(one.file, 0, *first.value)
                                              : change_file(one, through, first.value);
  co_await filling;
  first.answered = stamp();
  one.history.push_back(first);
  ++one.changes;

  if (one.kind != quiet_kind::contents) co_return;
  const nfs::open_options to_read{.access = files::share_read};
  for (auto& mounted : mounts_) {
    auto opening = mounted.second.client.open(one.file, "", to_read);
    auto opened = co_await opening;
    one.opens[mounted.first] = std::move(opened);
  }
}

task<quiet_items::value> quiet_items::read_file(item_state& one, node_id through) {
  auto& client = mounts_.at(through).client;
  if (one.kind == quiet_kind::attributes) {
    const auto inode = co_await client.stat(one.file);
    co_return std::to_string(inode.size());
  }
  if (one.kind == quiet_kind::contents) {
    const auto pause = pause_in(cluster_);
    auto reading = read_patiently(client, one.opens.at(through), 0, pause);
    auto bytes = co_await reading;
    co_return bytes;
  }
  auto looking = status_of(client.look_up(one.directory, "name"));
  const auto found = co_await looking;
  files::require(found == files::OK || found == files::ERR_NOENT, found);
  co_return found == files::OK ? value("present") : value();
}

task<void> quiet_items::change_file(item_state& one, node_id through, value next) {
  auto& client = mounts_.at(through).client;
  const auto pause = pause_in(cluster_);
  task<void> changing;
  if (one.kind == quiet_kind::attributes)
    changing = client.truncate(one.file, std::stoull(*next));
  else if (one.kind == quiet_kind::name && next)
    changing = client.link(one.file, one.directory, "name");
  else if (one.kind == quiet_kind::name)
    changing = client.remove(one.directory, "name");
  else if (one.kind == quiet_kind::path)
    changing = client.rename(home_, next ? "away" : "up", home_, next ? "up" : "away");
  else
    changing = write_patiently(client, one.file, 0, *next, pause);
  co_await changing;
}

void quiet_items::unmount() {
  for (const auto& mounted : mounts_)
    start(leave(mounted.first));
}

task<void> quiet_items::leave(node_id through) {
  auto& mounted = mounts_.at(through);
  for (const auto& one : items_)
    if (one.opens.contains(through)) co_await mounted.client.close(one.opens.at(through));
  co_await status_of(mounted.client.unmount());  // A repeat finds the session gone.
  mounted.channel->disconnect();
}

}  // namespace dunlin::testkit
