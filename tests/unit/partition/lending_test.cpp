// A leader's lease table and a node's lease board, joined by hand instead of by a network.
#include "actors/partition/leases/lease_table.hpp"
#include "actors/partition/leases/row_activity.hpp"
#include "actors/partition/machine/observed_rows.hpp"
#include "runtime/client/lease_board.hpp"
#include "runtime/storage/memory_store.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

namespace dunlin::leases {
namespace {

using namespace std::chrono_literals;
using cluster_io::lease_board;

struct Lending : testing::Test {
  static v1::LeaseHolder holder_named(const std::string& node) {
    v1::LeaseHolder made;
    made.set_node(node);
    made.set_life(7);
    return made;
  }

  Lending() { store.observe(&activity); }

  std::optional<v1::LeaseGrant> grant_for(const std::function<void()>& query) {
    activity.begin_query();
    query();
    return table.lend(now, board->name(), span, activity.end_query());
  }
  std::optional<v1::LeaseGrant> grant_for_row(const std::string& key) {
    return grant_for([&] { store.get(table::objects, key); });
  }
  std::shared_ptr<const read_lease> take(const std::optional<v1::LeaseGrant>& grant,
                                         time asked_at) {
    return grant ? board->take(*grant, asked_at) : nullptr;
  }
  std::shared_ptr<const read_lease> read(const std::string& key) {
    return take(grant_for_row(key), now);
  }
  void renew() { take(table.lend(now, board->name(), span, {}), now); }
  void write(const std::string& key) { store.put(table::objects, key, "new"); }
  void deliver_recalls() {
    for (const auto& one : table.take_recalls(now))
      if (const auto taken = board->take(one.message)) table.acknowledge(board->name(), *taken);
  }

  time now = 100s;
  duration span{400ms, 800ms};
  std::shared_ptr<node_leases> of_node = std::make_shared<node_leases>();
  lease_table table{1, 5, 0, of_node, {.rows_max = 20, .recalls_max = 4}};
  row_activity activity{table, [this] { return now; }, 1};
  memory_store rows;
  machine::observed_rows store{rows};
  std::shared_ptr<lease_board> board =
      std::make_shared<lease_board>(holder_named("n1"), [this] { return now; });
};

TEST_F(Lending, ALeaseCountsFromWhenItsQueryWasSent) {
  const auto lease = take(grant_for_row("a"), now - 100ms);
  now += 299ms;
  EXPECT_TRUE(lease->holds());
  now += 1ms;
  EXPECT_FALSE(lease->holds());
}

TEST_F(Lending, OneRenewalRevivesAllLeasesButThoseRecalledMeanwhile) {
  const auto a = read("a");
  const auto b = read("b");
  now += 10s;
  write("a");
  EXPECT_FALSE(table.is_waiting());
  EXPECT_THAT(table.take_recalls(now), testing::IsEmpty());
  renew();
  EXPECT_FALSE(a->holds());
  EXPECT_TRUE(b->holds());
}

TEST_F(Lending, AWriteWaitsOnlyIfItsRowIsLeased) {
  const auto lease = read("a");
  write("b");
  const auto before = table.barrier();
  write("a");
  EXPECT_TRUE(table.has_passed(before));
  EXPECT_FALSE(table.has_passed(table.barrier()));
  deliver_recalls();
  EXPECT_TRUE(table.has_passed(table.barrier()));
  EXPECT_FALSE(lease->holds());
}

TEST_F(Lending, ASilentHolderIsWaitedForOnceAndThenExcluded) {
  read("a");
  write("a");
  EXPECT_EQ(table.next_wake(), now + span.wait);
  EXPECT_THAT(table.on_timer(now + span.wait - 1us), testing::IsEmpty());
  now += span.wait;
  EXPECT_THAT(table.on_timer(now), testing::ElementsAre("n1"));
  EXPECT_FALSE(table.is_waiting());
  EXPECT_FALSE(table.serves(now, board->name()));
  EXPECT_TRUE(table.serves(now + limits().exclusion, board->name()));
}

TEST_F(Lending, AHolderIsNotExcludedIfItsLeaseEndsBeforeItCanAnswer) {
  read("a");
  now += span.wait - 1ms;
  write("a");
  ASSERT_TRUE(table.is_waiting());
  now += 1ms;
  EXPECT_THAT(table.on_timer(now), testing::IsEmpty());
  EXPECT_FALSE(table.is_waiting());
  EXPECT_TRUE(table.serves(now, board->name()));
}

TEST_F(Lending, ARowGetsNoLeaseUntilItIsQuiet) {
  write("a");
  now += quiet_time - 1ms;
  EXPECT_EQ(read("a"), nullptr);
  now += 1ms;
  EXPECT_NE(read("a"), nullptr);
}

TEST_F(Lending, AScanCoversNewRowsWithItsPrefixButNotTheRowBehindIt) {
  rows.put(table::objects, "dir2/x", "");
  const auto lease =
      take(grant_for([&] {
             store.scan_prefix(table::objects, "dir1/", "dir1/", [](auto, auto) { return true; });
           }),
           now);
  write("dir2/x");
  EXPECT_FALSE(table.is_waiting());
  write("dir1/new");
  deliver_recalls();
  EXPECT_FALSE(lease->holds());
}

TEST_F(Lending, AScanWithoutAPrefixCoversAllKeysThatItHasPassed) {
  rows.put(table::objects, "k9", "");
  grant_for([&] { store.scan(table::objects, "k1", [](auto, auto) { return false; }); });
  write("k5");
  EXPECT_TRUE(table.is_waiting());
}

TEST_F(Lending, AGrantThatItsRecallHasOvertakenIsNotTaken) {
  const auto late = grant_for_row("a");
  write("a");
  deliver_recalls();
  EXPECT_EQ(take(late, now), nullptr);
}

TEST_F(Lending, AHolderThatHasMissedTooManyRecallsDropsAllItsLeases) {
  const auto untouched = read("z");
  for (const auto* key : {"a", "b", "c", "d", "e"})
    read(key);
  for (const auto* key : {"a", "b", "c", "d", "e"})
    write(key);
  deliver_recalls();
  EXPECT_FALSE(table.is_waiting());
  EXPECT_FALSE(untouched->holds());
}

TEST_F(Lending, AFullTableRecallsAllOfItsLargestHolder) {
  const auto first = read("first");
  for (int i = 1; i < 20; ++i)
    ASSERT_NE(read("row" + std::to_string(i)), nullptr);
  EXPECT_EQ(read("one too many"), nullptr);
  EXPECT_TRUE(table.is_waiting());
  deliver_recalls();
  EXPECT_FALSE(first->holds());
  EXPECT_EQ(of_node->rows, 0U);
  EXPECT_NE(read("one too many"), nullptr);
}

TEST_F(Lending, AForgottenHolderCannotRenewWhatItHad) {
  const auto lease = read("a");
  now += 2 * limits().idle_max;
  table.on_timer(now);
  EXPECT_EQ(table.next_wake(), std::nullopt);
  write("a");
  ASSERT_TRUE(read("b")->holds());
  EXPECT_FALSE(lease->holds());
}

TEST_F(Lending, ALaterLeaderEndsTheLeasesOfAnEarlierOne) {
  const auto lease = read("a");
  const auto late = grant_for_row("b");
  lease_table successor{1, 6, 0, of_node};
  const std::array<row_hash, 1> row{1};
  EXPECT_NE(take(successor.lend(now, board->name(), span, row), now), nullptr);
  EXPECT_FALSE(lease->holds());
  EXPECT_EQ(take(late, now), nullptr);
}

TEST_F(Lending, AnotherLifeOfTheNodeAcknowledgesNothing) {
  read("a");
  write("a");
  auto name = holder_named("n1");
  name.set_life(8);
  board = std::make_shared<lease_board>(name, [this] { return now; });
  EXPECT_EQ(board->take(table.take_recalls(now).at(0).message), std::nullopt);
}

TEST_F(Lending, EachHitPaysForOneRenewal) {
  int wakes = 0;
  board->add_type("object");
  board->on_use([&](partition_id) { ++wakes; });
  const lease_board::item held(board, "object", "a", board->take(*grant_for_row("a"), now), {});
  EXPECT_EQ(board->next_renewal(1), std::nullopt);
  for (int i = 0; i < 3; ++i)
    ASSERT_TRUE(board->find("object", "a"));
  EXPECT_EQ(wakes, 1);
  int renewals = 0;
  for (; board->next_renewal(1); ++renewals)
    board->begin_renewal(1);
  EXPECT_EQ(renewals, 3);
}

TEST_F(Lending, NoLeaseHoldsOnAVisibleChangeWhateverIsLostOrLate) {
  const auto seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  struct copy {
    std::string key;
    int version;
    std::shared_ptr<const read_lease> lease;
  };
  std::vector<copy> copies;
  std::map<std::string, int> written, visible;
  std::deque<std::tuple<std::uint64_t, std::string, int>> held;
  std::vector<std::function<void()>> in_flight;
  int hits = 0;
  for (int step = 0; step < 20'000; ++step) {
    now += std::chrono::milliseconds(random() % 40);
    const auto key = "row" + std::to_string(10 + random() % 24);
    if (const auto choice = random() % 16; choice == 0) {
      write(key);
      held.emplace_back(table.barrier(), key, ++written[key]);
    } else if (choice < 5) {
      in_flight.emplace_back(
          [&, key, grant = grant_for_row(key), version = written[key], at = now] {
            if (auto lease = take(grant, at)) copies.push_back({key, version, std::move(lease)});
          });
    } else if (!in_flight.empty()) {
      std::swap(in_flight[random() % in_flight.size()], in_flight.back());
      const auto next = std::move(in_flight.back());
      in_flight.pop_back();
      if (random() % 8 != 0) next();
    }
    for (const auto& one : table.take_recalls(now))
      in_flight.emplace_back([&, one] {
        if (const auto taken = board->take(one.message))
          in_flight.emplace_back([&, taken] { table.acknowledge(board->name(), *taken); });
      });
    table.on_timer(now);
    for (; !held.empty() && table.has_passed(std::get<0>(held.front())); held.pop_front())
      visible[std::get<1>(held.front())] = std::get<2>(held.front());
    if (copies.size() > 32) copies.erase(copies.begin());
    for (const auto& one : copies)
      if (one.lease->holds()) {
        ASSERT_GE(one.version, visible[one.key]) << "step " << step;
        ++hits;
      }
  }
  EXPECT_GT(hits, 10'000);
}

}  // namespace
}  // namespace dunlin::leases
