// Changed rows stay in memory in front of SQLite (docs/decisions/0092).
#include "runtime/simulation/sim_disk.hpp"
#include "runtime/storage/buffered_store.hpp"
#include "runtime/storage/memory_store.hpp"
#include "runtime/storage/sqlite_store.hpp"
#include "tests/files/cluster_fixture.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <deque>
#include <numeric>
#include <random>

namespace dunlin::testkit::rows_test {
namespace {

using listed_rows = std::vector<std::pair<std::string, std::string>>;

listed_rows list_rows(kv_store& store, table where, std::string_view from = {},
                      std::size_t rows_max = SIZE_MAX, bool backwards = false) {
  listed_rows all;
  // Some callers keep their cursor in the string from which the scan began.
  std::string cursor(from);
  const auto add = [&](std::string_view key, std::string_view value) {
    all.emplace_back(key, value);
    std::ranges::fill(cursor, 'a');
    return all.size() < rows_max;
  };
  if (backwards)
    store.scan_back(where, cursor, add);
  else
    store.scan(where, cursor, add);
  return all;
}

/// Notes the calls that would be statements.
struct noting_store final : kv_store {
  std::optional<std::string> get(table where, std::string_view key) override {
    ++reads;
    return rows.get(where, key);
  }
  void put(table where, std::string_view key, std::string_view value) override {
    written.emplace_back(key);
    rows.put(where, key, value);
  }
  void erase(table where, std::string_view key) override {
    written.push_back("-" + std::string(key));
    rows.erase(where, key);
  }
  void scan(table where, std::string_view from, const visitor& visit) override {
    ++reads;
    rows.scan(where, from, visit);
  }
  void scan_back(table where, std::string_view from, const visitor& visit) override {
    ++reads;
    rows.scan_back(where, from, visit);
  }
  void commit() override { ++commits; }
  void checkpoint() override {}

  memory_store rows;
  std::vector<std::string> written;
  int reads = 0, commits = 0;
};

constexpr auto only_bodies = 1ULL << static_cast<unsigned>(table::bodies);

class BufferedStore : public testing::Test {
protected:
  std::shared_ptr<noting_store> below = std::make_shared<noting_store>();
  std::shared_ptr<row_memory> memory = std::make_shared<row_memory>();
  buffered_store store{below, memory, only_bodies};
};

TEST_F(BufferedStore, WritesEachRowOnceAndInOrderButNotOneThatWasErasedAgain) {
  below->rows.put(table::objects, "old", "1");
  list_rows(store, table::objects);
  for (const auto* key : {"c", "brief", "a", "c", "a"})
    store.put(table::objects, key, "2");
  store.erase(table::objects, "brief");
  store.erase(table::objects, "old");
  store.erase(table::objects, "absent");
  EXPECT_THAT(below->written, testing::IsEmpty());
  store.commit();
  EXPECT_THAT(below->written, testing::ElementsAre("a", "c", "-old"));
  EXPECT_EQ(memory->changed.bytes(), 0U);
}

TEST_F(BufferedStore, RemembersRowsAndEmptyRanges) {
  below->rows.put(table::uploads, "m", "1");
  EXPECT_FALSE(store.get(table::uploads, "b"));
  EXPECT_EQ(store.get(table::uploads, "m"), "1");
  EXPECT_THAT(list_rows(store, table::fences), testing::IsEmpty());
  EXPECT_EQ(below->reads, 3);
  EXPECT_FALSE(store.get(table::uploads, "l"));
  EXPECT_EQ(store.get(table::uploads, "m"), "1");
  store.put(table::fences, "f", "2");
  store.commit();
  EXPECT_EQ(list_rows(store, table::fences, "a"), (listed_rows{{"f", "2"}}));
  EXPECT_EQ(below->reads, 3);
}

TEST_F(BufferedStore, ReplacingAnObjectReadsOnceAndLeavesNoCacheBehind) {
  const auto replace = [&](const std::string& key) {
    below->rows.put(table::objects, key + "/2", "old");
    EXPECT_EQ(list_rows(store, table::objects, key, 1), (listed_rows{{key + "/2", "old"}}));
    EXPECT_EQ(store.get(table::objects, key + "/2"), "old");
    store.erase(table::objects, key + "/2");
    EXPECT_FALSE(store.get(table::objects, key + "/1"));
    store.put(table::objects, key + "/1", "new");
  };
  for (int i = 100; i < 200; ++i)
    replace(std::to_string(i));
  store.commit();
  EXPECT_EQ(below->reads, 100);
  EXPECT_LT(store.cached_bytes(), 1000U);
}

// A partition that gives a range away moves its cursor in this way.
TEST_F(BufferedStore, AVisitorMayOverwriteTheFirstKeyOfItsScan) {
  for (const auto* key : {"b", "x"})
    below->rows.put(table::uploads, key, "1");
  std::string cursor = "w";
  store.scan(table::uploads, cursor, [&](std::string_view, std::string_view) {
    cursor[0] = 'a';
    return true;
  });
  EXPECT_EQ(store.get(table::uploads, "b"), "1");
}

TEST_F(BufferedStore, ReadsWrittenBodiesFromTheOtherStore) {
  list_rows(store, table::bodies);
  store.put(table::bodies, "a", "bytes");
  store.commit();
  for (const auto* damaged : {"bites", "bates"}) {
    below->rows.put(table::bodies, "a", damaged);
    EXPECT_EQ(store.get(table::bodies, "a"), damaged);
    EXPECT_EQ(list_rows(store, table::bodies), (listed_rows{{"a", damaged}}));
  }
}

TEST_F(BufferedStore, PreparesACommitInShortStepsWhileRowsGoOnChanging) {
  int next = 0, steps = 0;
  const auto change = [&] { store.put(table::objects, std::to_string(next++ * 7919), "value"); };
  while (!store.wants_commit())
    change();
  const auto step_rows_max = static_cast<std::size_t>(next) / 8 + 110;
  for (; !store.prepare_commit(); ++steps) {
    ASSERT_LT(steps, 8);
    EXPECT_LE(std::exchange(below->written, {}).size(), step_rows_max);
    for (int i = 0; i < 100; ++i)
      change();
    ASSERT_TRUE(store.wants_commit());
  }
  EXPECT_EQ(below->commits, 0);
  store.commit();
  EXPECT_LE(below->written.size(), step_rows_max);
  EXPECT_EQ(std::ssize(list_rows(below->rows, table::objects)), next);
  EXPECT_FALSE(store.wants_commit());
}

TEST_F(BufferedStore, FreesACacheThatIsNotReadAndKeepsChangedRows) {
  below->rows.put(table::uploads, "read", "1");
  store.get(table::uploads, "read");
  store.put(table::objects, "changed", "2");
  store.release_unused_memory();
  EXPECT_GT(memory->cached.bytes(), 0U);
  store.release_unused_memory();
  EXPECT_EQ(memory->cached.bytes(), 0U);
  EXPECT_EQ(store.get(table::objects, "changed"), "2");
}

TEST(BufferedStores, AThousandStayWithinTheMemoryOfTheirNode) {
  constexpr std::uint64_t bytes = 256U << 10U, one_row = 2000;
  const auto memory = std::make_shared<row_memory>(bytes);
  std::deque<buffered_store> stores;
  for (int i = 0; i < 1000; ++i)
    stores.emplace_back(std::make_shared<memory_store>(), memory);
  for (int round = 0; round < 10; ++round)
    for (auto& one : stores) {
      one.put(table::uploads, std::to_string(round), std::string(300, 'x'));
      ASSERT_EQ(std::ssize(list_rows(one, table::uploads)), round + 1);
      ASSERT_LE(memory->changed.bytes() + memory->cached.bytes(), bytes + one_row);
    }
  stores.clear();
  EXPECT_EQ(memory->changed.bytes() + memory->cached.bytes(), 0U);
}

/// Does the same to a buffered SQLite store and to a memory_store, through several power failures.
class buffered_lives {
public:
  explicit buffered_lives(std::uint64_t seed)
      : random_(seed), disk_(seed), memory_(std::make_shared<row_memory>(4096U << seed % 10)) {}

  void live() {
    std::shared_ptr<kv_store> opened = sqlite_store::open(disk_, "state.db").value();
    auto found = contents(*opened);
    ASSERT_NE(std::ranges::find(commits_, found), commits_.end())
        << "the rows are of no commit since the checkpoint";
    model_ = {};
    for (std::size_t i = 0; i < tables.size(); ++i)
      for (const auto& [key, value] : found[i])
        model_.put(tables[i], key, value);
    buffered_store store(std::move(opened), memory_, only_bodies);
    disk_.crash_after(1 + draw(300));
    try {
      for (int round = 0; round < 1000 && !testing::Test::HasFailure(); ++round)
        step(store);
      store.commit();
      store.release_memory();
      commits_.push_back(contents(model_));
      EXPECT_EQ(memory_->changed.bytes() + memory_->cached.bytes(), 0U);
    } catch (const store_error& error) {
      EXPECT_EQ(error.code(), ec::closed) << error.what();
      commits_.push_back(contents(model_));  // A commit that fails may have happened.
    }
    disk_.crash();
  }

private:
  static constexpr std::array tables{table::objects, table::bodies, table{40}};
  using all_rows = std::array<listed_rows, tables.size()>;

  static all_rows contents(kv_store& store) {
    return {list_rows(store, tables[0]), list_rows(store, tables[1]), list_rows(store, tables[2])};
  }
  std::uint64_t draw(std::uint64_t below) { return random_() % below; }
  /// Keys are often prefixes or direct successors of each other.
  std::string draw_key() {
    std::string key;
    for (auto left = draw(5); left > 0; --left)
      key += std::string_view("\0ab\xff", 4)[draw(4)];
    return key;
  }

  void step(buffered_store& store) {
    const auto where = tables[draw(tables.size())];
    const auto key = draw_key();
    const auto kind = draw(100);
    if (kind < 30) {
      const auto value = std::to_string(draw(1000)) + std::string(draw(60) == 0 ? 17'000 : 0, 'x');
      store.put(where, key, value);
      model_.put(where, key, value);
    } else if (kind < 45) {
      store.erase(where, key);
      model_.erase(where, key);
    } else if (kind < 70) {
      ASSERT_EQ(store.get(where, key), model_.get(where, key));
    } else if (kind < 92) {
      const auto count = 1 + draw(draw(4) == 0 ? 200 : 3);
      ASSERT_EQ(list_rows(store, where, key, count, kind >= 88),
                list_rows(model_, where, key, count, kind >= 88));
    } else if (kind < 95) {
      scan_with_nested_reads(store, where, key);
    } else if (kind < 98) {
      store.prepare_commit();
    } else if (kind < 99) {
      store.release_unused_memory();
    } else {
      commit(store);
    }
  }

  void scan_with_nested_reads(kv_store& store, table where, const std::string& from) {
    listed_rows seen;
    store.scan(where, from, [&](std::string_view key, std::string_view value) {
      const auto other = draw_key();
      EXPECT_EQ(store.get(where, other), model_.get(where, other));
      EXPECT_EQ(list_rows(store, where, other, 2), list_rows(model_, where, other, 2));
      seen.emplace_back(key, value);
      return seen.size() < 5;
    });
    EXPECT_EQ(seen, list_rows(model_, where, from, 5));
  }

  void commit(kv_store& store) {
    store.commit();
    commits_.push_back(contents(model_));
    if (draw(3) != 0) return;
    store.checkpoint();
    commits_.erase(commits_.begin(), commits_.end() - 1);
  }

  std::mt19937_64 random_;
  simulation::sim_disk disk_;
  std::shared_ptr<row_memory> memory_;
  memory_store model_;
  std::vector<all_rows> commits_{all_rows{}};
};

TEST(BufferedStores, AnswerLikeAMemoryStoreAndKeepWholeCommitsThroughCrashes) {
  for (const auto seed : seeds(30)) {
    SCOPED_TRACE("DUNLIN_SEED=" + std::to_string(seed));
    buffered_lives lives(seed);
    for (int life = 0; life < 4 && !HasFailure(); ++life)
      lives.live();
  }
}

/// Counts what SQLite itself runs on the replicas of partition 1, for each connection that is
/// opened while this lives.
class sql_trace {
public:
  sql_trace() { sqlite3_auto_extension(as_extension()); }
  ~sql_trace() { sqlite3_cancel_auto_extension(as_extension()); }
  sql_trace(const sql_trace&) = delete;
  sql_trace& operator=(const sql_trace&) = delete;

  void restart() { statements_.clear(); }
  /// Returns the count of the busiest replica, with that of all checkpoints.
  double most() const {
    std::vector<int> counts;
    for (const auto& [connection, count] : statements_)
      counts.push_back(count);
    std::ranges::sort(counts, std::greater{});
    EXPECT_GE(counts.size(), 3U);
    counts.resize(std::max<std::size_t>(counts.size(), 3));
    return std::accumulate(counts.begin() + 3, counts.end(), counts.front());
  }

private:
  using extension = void (*)();
  static extension as_extension() { return reinterpret_cast<extension>(&on_open); }
  static int on_open(sqlite3* db, const char**, const void*) {
    return sqlite3_trace_v2(db, SQLITE_TRACE_STMT, on_statement, db);
  }
  static int on_statement(unsigned, void* db, void*, void*) {
    const auto* file = sqlite3_db_filename(static_cast<sqlite3*>(db), "main");
    if (file && std::string_view(file).ends_with("partitions/1/state.sqlite")) ++statements_[db];
    return 0;
  }

  static inline std::map<void*, int> statements_;
};

class RowsInMemory : public Files {
protected:
  void write_files(const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i) {
      const auto file = run(client.open(root, prefix + std::to_string(i)));
      run(client.write(file, 0, std::string(4096, 'x')));
      run(client.close(file));
    }
  }
  buffered_store& rows_at(const node_id& name) {
    return dynamic_cast<buffered_store&>(*cluster.state(name, 1));
  }

  const std::vector<node_id> replicas{"d1", "d2", "d3"};
  sql_trace trace;
};

TEST_F(RowsInMemory, ASmallFileCostsEachReplicaAtMostFifteenStatements) {
  constexpr int files = 200;
  write_files("earlier-", 300);
  cluster.time().run_for(15s);  // The count begins with empty caches.
  trace.restart();
  write_files("counted-", files);
  cluster.time().run_for(1s);
  for (const auto& name : replicas)
    ASSERT_EQ(rows_at(name).changed_bytes(), 0U);
  RecordProperty("statements", std::to_string(trace.most() / files));
  EXPECT_LE(trace.most() / files, 15);
  EXPECT_GE(trace.most() / files, 4) << "the rows of a file must be written";
}

TEST_F(RowsInMemory, AReplicaThatIsOnlyReadGivesItsMemoryBack) {
  write_files("file-", 30);
  // The comparison of replicas reads rows every 30 s.
  const auto are_freed = [&] {
    const auto is_freed = [&](const auto& name) { return rows_at(name).cached_bytes() <= 4096U; };
    for (auto waited = 0s; waited < 30s && !std::ranges::all_of(replicas, is_freed); waited += 1s)
      cluster.time().run_for(1s);
    return std::ranges::all_of(replicas, is_freed);
  };
  EXPECT_TRUE(are_freed());
  run(client.list(root));
  const auto leader = cluster.leader_of(1);
  ASSERT_GT(rows_at(leader).cached_bytes(), 4096U);
  EXPECT_TRUE(are_freed());
}

TEST_F(RowsInMemory, FilesWhoseRowsWereOnlyInMemorySurviveACrashOfAllReplicas) {
  write_files("file-", 20);
  ASSERT_GT(rows_at(cluster.leader_of(1)).changed_bytes(), 0U);
  for (const auto& name : replicas)
    cluster.crash(name);
  for (const auto& name : replicas)
    ASSERT_TRUE(cluster.start(name));
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  for (int i = 0; i < 20; ++i)
    EXPECT_EQ(s3("GET", "file-" + std::to_string(i)).body, std::string(4096, 'x'));
}

}  // namespace
}  // namespace dunlin::testkit::rows_test
