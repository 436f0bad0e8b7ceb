// A holder's checks, joined by hand to the replicas of five nodes. Node a leads both partitions.
#include "actors/near_cache/lease_checks.hpp"

#include "actors/partition/leases/replica_terms.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace dunlin::lease_checks_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using names = std::vector<node_id>;

struct LeaseChecks : testing::Test {
  static constexpr std::uint64_t term = 4, life = 9;

  void start(const node_id& holder, const names& voters, const names& outgoing = {}) {
    v1::LeaseHolder name;
    name.set_node(holder);
    board = std::make_shared<cluster_io::lease_board>(name, [] { return leases::time{1}; });
    checks.emplace(board);
    v1::RaftConfiguration all;
    for (const auto& [half, to] :
         {std::pair{voters, all.mutable_members()}, {outgoing, all.mutable_outgoing()}})
      for (const auto& voter : half) {
        to->Add()->set_node(voter);
        to->rbegin()->set_life(life);
      }
    for (const auto* node : {"a", "b", "c", "d", "e"}) {
      auto& terms = nodes.try_emplace(node, node).first->second;
      for (auto& [id, table] : tables)
        terms.publish(id, id, {term, life, *node == 'a' ? table.get() : nullptr, all});
    }
    // The first reply names the voters.
    for (const partition_id id : {1, 2})
      ASSERT_TRUE(is_current(lend(id, 0)));
    asked.clear();
  }

  std::shared_ptr<const read_lease> lend(partition_id id, leases::row_hash row) {
    auto grant = tables.at(id)->lend({}, board->name(), {}, std::array{row}).value();
    grant.set_lender("a");
    return board->take(grant, {});
  }

  void exchange() {
    for (auto due = checks->take_requests(); !due.empty(); due = checks->take_requests())
      for (const auto& [to, request] : due) {
        asked.push_back(to);
        if (silent.contains(to))
          held.push_back(nodes.at(to).confirm({}, request));
        else
          checks->on_reply(nodes.at(to).confirm({}, request));
      }
    for (const auto& one : checks->take_results())
      results[one.check] = one.is_current;
  }

  void tick(int count) {
    for (; count > 0; --count) {
      checks->on_tick();
      exchange();
    }
  }

  void release_replies() {
    silent.clear();
    for (const auto& reply : std::exchange(held, {}))
      checks->on_reply(reply);
    exchange();
  }

  lease_checks::check_id check(lease_checks::leases all) {
    const auto id = checks->add(std::move(all));
    exchange();
    return id;
  }
  bool is_current(std::shared_ptr<const read_lease> one) {
    return results.at(check({std::move(one)}));
  }

  static std::shared_ptr<leases::lease_table> make_table(partition_id id) {
    return std::make_shared<leases::lease_table>(id, term, 1,
                                                 std::make_shared<leases::node_leases>());
  }

  std::map<partition_id, std::shared_ptr<leases::lease_table>> tables{{1, make_table(1)},
                                                                      {2, make_table(2)}};
  std::map<node_id, leases::replica_terms> nodes;
  std::shared_ptr<cluster_io::lease_board> board;
  std::optional<lease_checks> checks;
  names asked;
  std::set<node_id> silent;
  std::vector<v1::LeasesConfirmed> held;
  std::map<lease_checks::check_id, bool> results;
};

TEST_F(LeaseChecks, AVoterAsksOnlyTheLeaderAndOnceForAllPartitions) {
  start("c", {"a", "b", "c"});
  EXPECT_TRUE(results.at(check({lend(1, 5), lend(2, 5)})));
  EXPECT_THAT(asked, ElementsAre("a", "c"));
}

TEST_F(LeaseChecks, FiveVotersNeedThree) {
  start("e", {"a", "b", "c", "d", "e"});
  EXPECT_TRUE(is_current(lend(1, 5)));
  EXPECT_THAT(asked, ElementsAre("a", "b", "e"));
}

TEST_F(LeaseChecks, ChangingVotersNeedAMajorityOfBothHalves) {
  start("b", {"a", "b", "c"}, {"a", "d", "e"});
  silent = {"d", "e"};
  const auto id = check({lend(1, 5)});
  tick(lease_checks::slow_ticks);
  EXPECT_FALSE(results.contains(id));
  release_replies();
  EXPECT_TRUE(results.at(id));
}

TEST_F(LeaseChecks, AWriteWaitsForNobodyAndFailsOnlyTheCheckOfItsRow) {
  start("b", {"a", "b", "c"});
  const auto changed = lend(1, 5), other = lend(1, 6);
  ASSERT_TRUE(tables.at(1)->recall_row({}, 5));
  EXPECT_FALSE(tables.at(1)->is_waiting());
  EXPECT_THAT(tables.at(1)->take_recalls({}), IsEmpty());
  EXPECT_FALSE(is_current(changed));
  EXPECT_TRUE(is_current(other));
}

TEST_F(LeaseChecks, ACheckThatComesDuringARequestWaitsForTheNext) {
  start("b", {"a", "b", "c"});
  const auto lease = lend(1, 5);
  silent = {"a"};
  check({lease});
  tables.at(1)->recall_row({}, 5);
  const auto late = check({lease});
  release_replies();
  EXPECT_FALSE(results.at(late));
}

TEST_F(LeaseChecks, ALaterTermAtAnyVoterEndsAllLeases) {
  start("b", {"a", "b", "c"});
  const auto lease = lend(1, 5), unused = lend(1, 6);
  nodes.at("b").publish(1, 1, {term + 1, life});
  EXPECT_FALSE(is_current(lease));
  EXPECT_TRUE(unused->is_recalled());
}

TEST_F(LeaseChecks, AVoterWithAnEmptiedDiskDoesNotCount) {
  start("b", {"a", "b", "c"});
  nodes.at("b").publish(1, 1, {term, life + 1});
  EXPECT_TRUE(is_current(lend(1, 5)));
  EXPECT_THAT(asked, testing::Contains("c"));
  nodes.at("c").withdraw(1, 1);
  EXPECT_FALSE(is_current(lend(1, 5)));
}

TEST_F(LeaseChecks, ASilentLeaderDelaysOnlyTheFirstChecksAndIsAskedAgain) {
  start("b", {"a", "b", "c"});
  const auto lease = lend(1, 5);
  silent = {"a"};
  const auto first = check({lease});
  tick(lease_checks::overdue_ticks - 1);
  EXPECT_FALSE(results.contains(first));
  tick(1);
  EXPECT_FALSE(results.at(first));
  EXPECT_FALSE(is_current(lease));
  tick(lease_checks::overdue_ticks);
  EXPECT_FALSE(checks->needs_ticks());
  silent.clear();
  check({lease});
  EXPECT_TRUE(is_current(lease));
}

}  // namespace
}  // namespace dunlin::lease_checks_test
