// Many NFS requests and clients at once, and what `status` says when they fail.
#include "runtime/observe/reached.hpp"
#include "tests/files/cluster_fixture.hpp"

namespace dunlin::testkit {

namespace {

template <class T>
std::vector<T> together(virtual_cluster& cluster, std::size_t count,
                        const std::function<coro::task<T>(std::size_t)>& each) {
  std::vector<coro::task<T>> tasks;
  for (std::size_t i = 0; i < count; ++i)
    tasks.emplace_back(each(i)).start();
  std::vector<T> all;
  for (auto& one : tasks) {
    if (!cluster.time().run_until([&] { return one.done(); }, 60s))
      throw std::runtime_error{"an NFS call has no answer after a minute"};
    all.push_back(one.take());
  }
  return all;
}

coro::task<nfs::remote_file> sign_in(nfs::client& client, std::string name) {
  const auto root = co_await client.mount("home");
  auto opening = client.open(root, name);
  auto file = co_await opening;
  co_await client.write(file, 0, name);
  co_return file;
}

}  // namespace

TEST_F(Files, EachMemberOfABatchHasItsOwnOutcome) {
  const auto batches = reached_places().at("files.calls_batched");
  const auto made = together<files::Error>(
      cluster, 60, [&](auto i) { return status_of(client.mkdir(root, std::to_string(i / 2))); });
  for (std::size_t i = 0; i < made.size(); i += 2)
    EXPECT_EQ(std::set({made[i], made[i + 1]}), std::set({files::OK, files::ERR_EXIST}));
  EXPECT_GT(reached_places().at("files.calls_batched"), batches);

  // These replies are too long for one batch.
  const auto file = run(client.open(root, "file"));
  const auto bytes = crypto::seeded_random(1).bytes(120'000);
  for (std::size_t at = 0; at < bytes.size(); at += 4000)
    run(client.write(file, at, bytes.substr(at, 4000)));
  const auto got = together<std::string>(
      cluster, 30, [&](auto i) { return client.read(file, i, bytes.size()); });
  for (std::size_t i = 0; i < got.size(); ++i)
    EXPECT_TRUE(got[i] == bytes.substr(i)) << i;
}

TEST_F(Files, F16_TwoThousandClientsMountAtOnceAndSeeEachOthersFiles) {
  constexpr std::size_t count = 2000;
  std::deque<virtual_mount> mounts;
  const auto all = together<nfs::remote_file>(cluster, count, [&](auto i) {
    const auto name = std::to_string(i);
    return sign_in(mounts.emplace_back(cluster, "client-" + name, 1 + i % 2).client, name);
  });
  const auto got = together<std::string>(cluster, count, [&](auto i) {
    return mounts[count - 1 - i].client.read({all[i].handle}, 0, 9);
  });
  for (std::size_t i = 0; i < count; ++i)
    ASSERT_EQ(got[i], std::to_string(i));
}

TEST_F(Files, StatusReportsUnansweredRequestsForAWhile) {
  virtual_mount direct(cluster, "direct", 1);
  run(direct.client.mount("home"));
  const auto names_nfs = testing::Contains(testing::HasSubstr("NFS"));
  for (const auto* name : {"d1", "d2"})
    cluster.crash(name);
  auto making = direct.client.mkdir(root, "late");
  making.start();
  cluster.time().run_for(40s);
  EXPECT_THAT(cluster.status("a1").troubles(), names_nfs);
  for (const auto* name : {"d1", "d2"})
    cluster.start(name);
  cluster.time().run_for(50s);
  EXPECT_TRUE(making.done());
  EXPECT_THAT(cluster.status("a1").troubles(), testing::Not(names_nfs));
}

}  // namespace dunlin::testkit
