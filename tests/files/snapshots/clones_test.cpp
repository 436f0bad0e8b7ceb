// CLONE and COPY share segments, within a shard, across shards and from snapshots.
#include "runtime/crypto/random.hpp"
#include "tests/files/snapshots/local_fixture.hpp"
#include "tests/trials/files/copy_requests.hpp"

namespace dunlin::testkit {
namespace {

class Clones : public testing::Test, protected local_snapshots {
protected:
  Clones() { client.minor = 2; }

  Error clone(const nfs::remote_file& from, const nfs::remote_file& to, copied_range range = {}) {
    return outcome(client.call(copying(op::clone, from, to, range)));
  }
  std::string contents(const nfs::remote_file& file) {
    std::string all;
    for (const auto size = at_once(client.stat(file)).size(); all.size() < size;)
      all += at_once(client.read(file, all.size(), nfs::io_bytes_max));
    return all;
  }
  /// Each directory gets a random shard.
  nfs::remote_file new_file(const std::string& directory) {
    return at_once(client.open(at_once(client.mkdir(root, directory)), "file"));
  }
};

TEST_F(Clones, ClonesWritesAndSnapshotsMatchByteArrays) {
  constexpr std::uint64_t seed = 1120;
  std::cout << "seed " << seed << "\n";
  crypto::seeded_random random(seed);
  std::vector files{new_file("a"), at_once(client.open(at("a"), "beside")), new_file("b")};
  const std::array paths{"a/file", "a/beside", "b/file"};
  std::vector<std::string> expected(files.size()), then;
  for (int step = 0; step < 300; ++step) {
    const auto to = random.next() % files.size(), from = random.next() % files.size();
    const auto offset = random.next() % (2 * cell_bytes);
    const auto uses_snapshot = !then.empty() && random.next() % 2 == 0;
    auto bytes = uses_snapshot ? then[from] : expected[from];
    if (bytes.empty() || (from == to && !uses_snapshot)) {
      bytes = random.bytes(random.next() % 2 == 0 ? 3000 : 400'000);
      at_once(client.write(files[to], offset, bytes));
    } else {
      const auto start = random.next() % bytes.size();
      bytes = bytes.substr(start, 1 + (random.next() % cell_bytes));
      const auto source =
          uses_snapshot ? at(std::string(".snapshot/one/") + paths.at(from)) : files[from];
      const auto written = store.written_segments();
      const auto result = clone(source, files[to], {start, offset, bytes.size()});
      ASSERT_EQ(result, OK) << step;
      ASSERT_EQ(store.written_segments(), written) << step;
    }
    expected[to].resize(std::max<std::size_t>(expected[to].size(), offset + bytes.size()));
    expected[to].replace(offset, bytes.size(), bytes);
    ASSERT_TRUE(contents(files[to]) == expected[to]) << step;
    if (step % 7 == 6) {
      at_once(client.truncate(files[from], 0));
      expected[from].clear();
    }
    if (step % 40 != 20) continue;
    if (!then.empty()) drop("one");
    take("one");
    then = expected;
    while (run_job()) {}
    ASSERT_THAT(check_snapshot_rows(rows()), testing::IsEmpty()) << step;
  }
}

TEST_F(Clones, ALongSparseFileTakesSeveralCommands) {
  const auto from = new_file("a"), to = new_file("b");
  constexpr std::uint64_t cells = 700, gap = std::uint64_t{1} << 32U;
  for (std::uint64_t cell = 0; cell < cells; ++cell) {
    at_once(client.write(from, cell * gap, std::to_string(1000 + cell)));
    at_once(client.write(to, (cell * cell_bytes) + 100, "gone"));
  }
  ASSERT_EQ(clone(from, to), OK);
  EXPECT_EQ(at_once(client.stat(to)).used(), 4 * cells);
  EXPECT_EQ(at_once(client.read(to, (cells - 1) * gap, 100)), "1699");
}

TEST_F(Clones, RangesAndRightsAreChecked) {
  const auto from = new_file("a"), to = new_file("b");
  at_once(client.write(from, 0, "0123456789"));
  EXPECT_EQ(clone(from, to, {.length = 11}), ERR_INVAL);
  EXPECT_EQ(clone(from, to, {.source_offset = 11}), ERR_INVAL);
  EXPECT_EQ(clone(from, to, {.offset = UINT64_MAX - 3}), ERR_FBIG);
  EXPECT_EQ(clone(from, from, {0, 4, 5}), ERR_INVAL);
  EXPECT_EQ(clone(from, from, {0, 5, 5}), OK);
  EXPECT_EQ(contents(from), "0123401234");
  EXPECT_EQ(clone(at("a"), to), ERR_ISDIR);
  const auto secret = at_once(client.open(root, "secret", {.mode = 0600}));
  at_once(client.write(secret, 0, "secret"));
  client.uid = client.gid = 2000;
  const auto own = at_once(client.open(root, "own"));
  EXPECT_EQ(clone(at("secret"), own), ERR_ACCESS);
  EXPECT_EQ(clone(at("a/file"), at("b/file")), ERR_ACCESS);
}

TEST_F(Clones, ALongCopyWritesNoPage) {
  const auto from = new_file("a"), to = new_file("b");
  const auto bytes = crypto::seeded_random(1).bytes(cell_bytes);
  for (std::uint64_t cell = 0; cell < 6; ++cell)
    at_once(client.write(from, cell * cell_bytes, bytes));
  const auto written = store.written_segments();
  at_once(client.call(copying(op::copy, from, to)));
  EXPECT_EQ(store.written_segments(), written);
  EXPECT_TRUE(contents(to) == contents(from));
}

}  // namespace
}  // namespace dunlin::testkit
