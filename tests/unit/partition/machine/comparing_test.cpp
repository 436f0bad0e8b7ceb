// Two replicas with one log, of which one holds other rows.
#include "tests/unit/partition/machine/machine_fixture.hpp"

using namespace dunlin;
using namespace dunlin::testing_machine;

namespace {

struct RowComparison : testing::Test {
  struct replica {
    counted_store store;
    partition_machine machine{store, 1, 0, UINT64_MAX};
  };
  replica right, wrong;

  /// Applied by both; the answer is that of the first.
  v1::CommandReply run(const v1::Command& command) {
    v1::CommandBatch batch;
    batch.set_leader_time_ms(1'700'000'000'000);
    *batch.add_commands() = command;
    std::vector<v1::CommandReply> replies;
    wrong.machine.apply(wrong.machine.applied() + 1, 1, batch, replies);
    right.machine.apply(right.machine.applied() + 1, 1, batch, replies);
    return replies.at(0);
  }
  v1::StateDigest compare(const v1::StateDigest& after = {}, bool with_rows = false) {
    v1::Command command;
    auto& range = *command.mutable_compare_states();
    range.set_rows_max(5);
    range.set_bytes_max(64 << 10);
    range.set_with_rows(with_rows);
    *range.mutable_from() = after.end();
    return run(command).digest();
  }
  bool agree() {
    v1::ReplicaStatus one, other;
    right.machine.describe(one);
    wrong.machine.describe(other);
    return one.digests().rbegin()->hash() == other.digests().rbegin()->hash();
  }
  /// Of all ranges those that differ, as the right one has them.
  std::vector<v1::StateDigest> differing() {
    std::vector<v1::StateDigest> found;
    v1::StateDigest range;
    do {
      range = compare(range);
      if (!agree()) found.push_back(range);
    } while (range.has_end());
    return found;
  }
  void mend(const v1::StateDigest& range) {
    v1::Command with_rows, restore;
    auto& wish = *with_rows.mutable_compare_states();
    *wish.mutable_from() = range.from();
    wish.set_rows_max(5);
    wish.set_bytes_max(64 << 10);
    wish.set_with_rows(true);
    *restore.mutable_restore_rows()->mutable_range() = run(with_rows).digest();
    ASSERT_EQ(run(restore).status(), status::OK);
  }
  bool equal() const {
    for (int number = 0; number < table_count; ++number)
      if (right.store.of(static_cast<table>(number)) != wrong.store.of(static_cast<table>(number)))
        return false;
    return true;
  }
  RowComparison() {
    for (std::uint64_t i = 0; i < 20; ++i)
      run(put("key" + std::to_string(i), i + 1));
  }
};

}  // namespace

TEST_F(RowComparison, ReplicasThatHoldTheSameAgreeOnEveryRange) {
  EXPECT_TRUE(differing().empty());
}

TEST_F(RowComparison, ARowThatIsLostChangedOrTooManyIsFoundAndPutRight) {
  auto rows = wrong.store.of(table::objects);
  wrong.store.erase(table::objects, rows.begin()->first);
  wrong.store.put(table::objects, std::next(rows.begin(), 9)->first, "other");
  wrong.store.put(table::seals, "nobody sealed it", "");
  for (auto found = differing(); !found.empty(); found = differing())
    mend(found.front());
  EXPECT_TRUE(equal());
}

TEST_F(RowComparison, CountersThatDifferAreFoundAndPutRight) {
  v1::CommandBatch only_there;
  *only_there.add_commands() = put("key1", 100);
  std::vector<v1::CommandReply> replies;
  wrong.machine.apply(wrong.machine.applied() + 1, 1, only_there, replies);
  right.machine.skip(right.machine.applied() + 1, 1);  // as a release that does not know it
  ASSERT_FALSE(equal());
  for (auto found = differing(); !found.empty(); found = differing())
    mend(found.front());
  EXPECT_TRUE(equal());
}

TEST_F(RowComparison, RowsAreNotRestoredOverWhatCameInBetween) {
  v1::Command restore;
  *restore.mutable_restore_rows()->mutable_range() = compare({}, true);
  run(put("key0", 200));
  EXPECT_EQ(run(restore).status(), status::PRECONDITION_FAILED);
  EXPECT_TRUE(equal());
}

TEST_F(RowComparison, ANewLeaderGoesOnWhereTheLastOneWas) {
  const auto first = compare();
  const auto second = compare(first);
  v1::Command command;
  command.mutable_compare_states()->set_rows_max(5);
  command.mutable_compare_states()->set_bytes_max(64 << 10);
  EXPECT_EQ(run(command).digest().from().key(), second.from().key());
}

TEST_F(RowComparison, PlacesThatAreNoneAreRefused) {
  v1::Command compare, restore;
  compare.mutable_compare_states()->mutable_from()->set_table(UINT32_MAX);
  EXPECT_EQ(run(compare).status(), status::INVALID);
  restore.mutable_restore_rows()->mutable_range()->set_index(right.machine.applied());
  restore.mutable_restore_rows()->mutable_range()->add_rows()->set_table(UINT32_MAX);
  EXPECT_EQ(run(restore).status(), status::INVALID);
}
