#include "tests/trials/files/reader_crowd.hpp"

#include "tests/trials/files/file_model.hpp"
#include "tests/trials/files/virtual_mount.hpp"

namespace dunlin::testkit {

using namespace std::chrono_literals;

static std::string crowd_topology(const crowd_options& options) {
  auto text = fmt::format(
      "[cluster]\nname = 'crowd'\n[metadata]\npartitions = 1\nreplicas = 1\n[objects]\npage_bytes "
      "= '256KiB'\n[congestion]\nmethod = '{}'\n",
      options.method);
  for (int node = 0; node <= options.storage_nodes; ++node) {
    text += fmt::format(
        "[[node]]\nname = 'n{0}'\ncontrol = '127.0.0.1:{1}1'\nbulk = '127.0.0.1:{1}2'\nadmin = "
        "'127.0.0.1:{1}3'\n",
        node, 700 + node);
    text += node > 0
                ? "roles = ['storage']\n"
                : "roles = ['database', 'access']\ns3 = '127.0.0.1:7004'\nnfs = '127.0.0.1:7005'\n";
  }
  return text;
}

static coro::task<void> read_through(nfs::client& client, const nfs::remote_file& file,
                                     std::string_view bytes, std::function<void(bool)> done) {
  constexpr std::uint32_t step = 256U << 10U;
  auto is_right = true;
  for (std::size_t offset = 0; offset < bytes.size(); offset += step) {
    const auto got = co_await client.read(file, offset, step);
    is_right = is_right && got == bytes.substr(offset, step);
  }
  done(is_right);
}

crowd_times read_as_a_crowd(const crowd_options& options) {
  virtual_cluster cluster(options.seed, crowd_topology(options));
  cluster.start_all();
  expect_of_files(cluster.wait_until_ready(30s), "the cluster is not ready");
  create_file_bucket(cluster, "home");
  cluster.call("n0", "PUT", "/objects");
  const auto bytes = crypto::seeded_random(1).bytes(options.bytes);
  cluster.call("n0", "PUT", options.through_s3 ? "/objects/key" : "/home/file", "", bytes);
  std::deque<virtual_mount> mounts;
  nfs::remote_file file;
  while (!options.through_s3 && mounts.size() < options.readers) {
    auto& client = mounts.emplace_back(cluster, fmt::format("reader-{}", mounts.size())).client;
    file = await_in(cluster, client.look_up(await_in(cluster, client.mount("home")), "file"));
  }
  for (int node = 1; node <= options.storage_nodes; ++node)
    cluster.slow_disk(fmt::format("n{}", node), 10ms);  // a seek and a page on a hard disk
  crowd_times times;
  std::size_t right = 0;
  const auto done = [&, began = cluster.wall_ms()](bool is_right) {
    times.longest = 1ms * (cluster.wall_ms() - began);
    times.mean += times.longest;
    right += is_right ? 1 : 0;
  };
  std::vector<coro::task<void>> readers;
  for (auto& one : mounts)
    readers.emplace_back(read_through(one.client, file, bytes, done)).start();
  for (auto sent = mounts.size(); sent < options.readers; ++sent)
    cluster.send("n0", "GET", "/objects/key", "", "",
                 [&](const auto& got) { done(got.body == bytes); });
  expect_of_files(cluster.time().run_until([&] { return right == options.readers; }, 2min),
                  "a reader has failed");
  times.mean /= static_cast<std::int64_t>(options.readers);
  return times;
}

}  // namespace dunlin::testkit
