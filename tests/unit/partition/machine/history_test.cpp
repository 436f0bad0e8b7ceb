// What a partition shows of its past, also after its rows have gone to another and back (U6).
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/undo_log.hpp"
#include "messages/cluster_map.hpp"
#include "runtime/disk/crc32c.hpp"
#include "tests/unit/partition/machine/machine_fixture.hpp"

#include <map>
#include <random>

namespace history_test {

using namespace dunlin;
using namespace dunlin::testing_machine;

namespace {

using moment_step = v1::MomentCommand;
using contents = std::map<std::string, std::string>;

constexpr std::int64_t hour_ms = 3'600'000;

struct historian : machine_test {
  explicit historian(partition_id which = 1) : machine_test{which} {
    if (which != 1) machine = std::make_unique<partition_machine>(store, which, 1, 0);
    v1::Command raise;
    raise.mutable_raise_release()->set_release(newest_release);
    run(raise);
  }
  void TestBody() override {}

  status::Status step(moment_step::Step which, std::int64_t back_to_ms = 0,
                      std::int64_t keep_ms = 0) {
    v1::Command command;
    auto& moment = *command.mutable_moment();
    moment.set_id(9);
    moment.set_step(which);
    moment.set_back_to_ms(back_to_ms);
    moment.set_keep_ms(keep_ms);
    return run(enveloped(command)).status();
  }

  void finish(moment_step::Step which) {
    while (step(which) == status::TOO_MUCH_AT_ONCE) {}
  }

  void keep(std::int64_t span_ms) {
    step(moment_step::BEGIN);
    step(moment_step::GO_ON);
    EXPECT_EQ(step(moment_step::KEEP, 0, span_ms), status::OK);
    finish(moment_step::END);
  }

  void write(const std::string& key, const std::string& bytes) {
    auto command = put(key, 0, 0, bytes);
    auto& record = *command.mutable_put_object()->mutable_record();
    record.set_size(bytes.size());
    record.mutable_body()->set_bytes(bytes);
    record.mutable_body()->set_crc32c(crc32c(bytes));
    EXPECT_EQ(run(enveloped(command)).status(), status::OK);
  }

  v1::QueryReply read_from(const std::string& from) {
    v1::PartitionQuery query;
    query.mutable_read_moment()->set_id(9);
    query.mutable_read_moment()->set_table(static_cast<std::uint32_t>(table::objects));
    query.mutable_read_moment()->set_from(from);
    return ask(query);
  }

  /// Keys and bodies; `meanwhile` is called between any two steps.
  contents as_of(
      std::int64_t time_ms, const std::function<void()>& meanwhile = [] {}) {
    EXPECT_EQ(step(moment_step::BEGIN, time_ms), status::OK);
    step(moment_step::GO_ON);
    for (meanwhile(); step(moment_step::REWIND) == status::TOO_MUCH_AT_ONCE;)
      meanwhile();
    contents all;
    v1::RangePage page;
    for (page.set_more(true); page.more(); meanwhile()) {
      page = read_from(page.to().from()).range_page();
      for (const auto& row : page.rows())
        all[keys::read_tail(row.key()).value_or(keys::tail{}).key] = row.body();
    }
    finish(moment_step::END);
    return all;
  }

  std::size_t rows_in(table where, std::string_view prefix = {}) {
    std::size_t count = 0;
    store.scan(where, prefix, [&](std::string_view key, auto) {
      count += key.starts_with(prefix) ? 1 : 0;
      return true;
    });
    return count;
  }
};

struct MachineHistory : historian {
  MachineHistory() { keep(hour_ms); }

  /// Some in the same millisecond. `at_upper` takes the keys from "5" on.
  void change(int times, historian* at_upper = nullptr) {
    for (auto i = 0; i < times; ++i) {
      const auto key = std::to_string(random() % 900 + 100);
      auto& owner = at_upper != nullptr && key >= "5" ? *at_upper : *this;
      now_ms += static_cast<std::int64_t>(random() % 2);
      other.now_ms = now_ms - other_behind_ms;
      if (random() % 4 == 0) {
        owner.run(delete_keys({key}));
        now.erase(key);
      } else {
        owner.write(key, now[key] = std::to_string(random()));
      }
    }
  }

  void remember() { past[now_ms++] = now; }

  /// Of the keys from "5" on, as a steward does it; clients write on until the cut.
  void hand_over(historian& giver, historian& taker, std::uint64_t order) {
    const auto range = maps::from_on(maps::hashes(0, UINT64_MAX), spot::of(bucket, "5"));
    const auto tell = [&](historian& whom, auto fill) {
      v1::Command command;
      command.mutable_range()->set_order(order);
      fill(*command.mutable_range());
      return whom.run(enveloped(command)).ranges();
    };
    tell(giver, [&](auto& it) { *it.mutable_give() = range; });
    auto taken = tell(taker, [&](auto& it) { *it.mutable_take() = range; });
    for (auto is_cut = false; taken.part() == v1::RangeState::TAKES;) {
      v1::PartitionQuery query;
      query.mutable_read_range()->set_order(order);
      query.mutable_read_range()->set_bytes_max(100'000);
      *query.mutable_read_range()->mutable_from() = taken.cursor();
      const auto page = giver.ask(query).range_page();
      taken = tell(taker, [&](auto& it) { *it.mutable_page() = page; });
      if (!is_cut) change(10, &giver);
      if (!is_cut) remember();
      is_cut = is_cut || !page.more();
      if (is_cut) tell(giver, [](auto& it) { it.mutable_cut(); });
    }
    for (auto* one : {&giver, &taker})
      while (tell(*one, [](auto& it) { it.mutable_tidy(); }).untidy()) {}
  }

  std::mt19937_64 random{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same each time
  historian other{2};
  std::int64_t other_behind_ms = 0;
  contents now;
  std::map<std::int64_t, contents> past;
};

}  // namespace

TEST_F(MachineHistory, U6ShowsAnyTimeOfItsPastWhileAllChangesAndKeepsNothingAfterwards) {
  for (auto i = 0; i < 6; ++i) {
    remember();
    change(700);
  }
  restart();
  for (const auto& [time_ms, then] : past)
    EXPECT_EQ(as_of(time_ms, [&] { change(20); }), then) << time_ms;
  keep(0);
  for (auto i = 0; i < 100 && stored_state(store).has_history(); ++i)
    change(1);
  EXPECT_EQ(rows_in(table::meta, machine::undo_prefix), 0);
  EXPECT_EQ(rows_in(table::bodies), now.size());
  EXPECT_EQ(step(moment_step::PROBE, now_ms), status::NO_SUCH_VERSION);
}

TEST_F(MachineHistory, U6GoesWithItsRangeAndComesBack) {
  change(1500);
  remember();
  change(500);
  hand_over(*this, other, 1);
  change(300, &other);
  remember();
  for (const auto& [time_ms, then] : past) {
    auto both = as_of(time_ms);
    both.merge(other.as_of(time_ms));
    EXPECT_EQ(both, then) << time_ms;
  }
  EXPECT_LT(rows_in(table::meta, machine::undo_prefix),
            other.rows_in(table::meta, machine::undo_prefix))
      << "the giver has dropped what it gave";
  hand_over(other, *this, 2);
  for (const auto& [time_ms, then] : past)
    EXPECT_EQ(as_of(time_ms), then) << time_ms;
}

TEST_F(MachineHistory, Q11WhatATakerWritesIsNewerThanAllThatItsGiverWrote) {
  change(500);
  const auto before = run(put("7", 0, 0, "given")).tick();
  hand_over(*this, other, 1);
  const auto after = other.run(put("7", 0, 0, "taken")).tick();
  EXPECT_GT(after, before);
  change(500, &other);
  const auto before_return = other.run(put("7", 0, 0, "given back")).tick();
  hand_over(other, *this, 2);
  EXPECT_GT(run(put("7", 0, 0, "taken back")).tick(), before_return);
}

TEST_F(MachineHistory, ATakerThatHoldsAMomentKeepsTheBodiesOfItsLog) {
  change(500);
  remember();
  change(500);
  other.step(moment_step::BEGIN);
  other.step(moment_step::GO_ON);
  hand_over(*this, other, 1);
  other.finish(moment_step::END);
  const auto& [time_ms, then] = *past.begin();
  EXPECT_EQ(other.as_of(time_ms), contents(then.lower_bound("5"), then.end()));
}

TEST_F(MachineHistory, ATakerWhoseClockIsBehindChangesNothingInThePast) {
  other_behind_ms = 60'000;
  now_ms += 2 * other_behind_ms;
  change(500);
  remember();
  hand_over(*this, other, 1);
  change(500, &other);
  const auto& [time_ms, then] = *past.begin();
  EXPECT_EQ(other.as_of(time_ms), contents(then.lower_bound("5"), then.end()));
}

TEST_F(MachineHistory, KeepsPagesAsLongAsItReachesAndWhileABackupReadsThem) {
  run(put("k", 1));
  const auto then_ms = now_ms++;
  run(delete_keys({"k"}));
  now_ms += hour_ms - 10;
  EXPECT_EQ(step(moment_step::BEGIN, then_ms - 1), status::NO_SUCH_VERSION) << "none was kept";
  EXPECT_EQ(step(moment_step::BEGIN, then_ms), status::OK);
  step(moment_step::GO_ON);
  EXPECT_EQ(read_from({}).status(), status::PRECONDITION_FAILED) << "not wound back yet";
  now_ms += 60'000;
  step(moment_step::REWIND);
  EXPECT_EQ(read_from({}).range_page().rows_size(), 1);
  EXPECT_EQ(garbage().garbage_size(), 0);
  step(moment_step::END);
  EXPECT_EQ(garbage().garbage_size(), 1);
  EXPECT_EQ(step(moment_step::BEGIN, then_ms), status::NO_SUCH_VERSION);
}

TEST_F(MachineHistory, BeginsAnewWhenAClockIsSetRight) {
  const auto right_ms = now_ms;
  now_ms += hour_ms / 2;
  change(600);
  now_ms = right_ms + 1000;
  change(10);
  EXPECT_EQ(step(moment_step::PROBE, right_ms), status::NO_SUCH_VERSION);
  const auto then = now;
  const auto then_ms = now_ms;
  now_ms += hour_ms * 3 / 4;
  change(100);
  EXPECT_EQ(as_of(then_ms), then);
}

TEST_F(MachineHistory, ABodyThatItKeepsIsMendedLikeAnyOther) {
  write("k", "first");
  const auto then_ms = now_ms++;
  write("k", "second");
  std::string row;
  store.scan(table::bodies, machine::undo_prefix, [&](std::string_view key, auto) {
    row = key;
    return false;
  });
  store.put(table::bodies, row, "burst");
  const auto first_step = machine->scrub_bodies({}, 1);
  EXPECT_EQ(machine->scrub_bodies(first_step.next, 1).damaged, std::vector{row});
  EXPECT_FALSE(machine->mend_body(row, "other"));
  EXPECT_TRUE(machine->mend_body(row, "first"));
  EXPECT_EQ(as_of(then_ms), (contents{{"k", "first"}}));
}

TEST_F(MachineHistory, NoBodyIsMissedWhileItIsWoundBack) {
  change(1000);
  const auto then = now;
  const auto then_ms = now_ms++;
  change(1000);
  const auto change_and_verify = [&] {
    change(20);
    const auto found = machine->scrub_bodies({}, 100'000);
    EXPECT_EQ(found.next, "");
    EXPECT_EQ(found.damaged.size(), 0);
  };
  EXPECT_EQ(as_of(then_ms, change_and_verify), then);
}

}  // namespace history_test
