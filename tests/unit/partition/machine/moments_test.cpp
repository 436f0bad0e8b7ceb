// What a partition shows a backup while it changes, and what it takes back from one (U6).
#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "runtime/disk/crc32c.hpp"
#include "tests/unit/partition/machine/machine_fixture.hpp"

#include <map>
#include <random>

namespace moments_test {

using namespace dunlin;
using namespace dunlin::testing_machine;

namespace {

using moment_step = v1::MomentCommand;

v1::Command put_small(const std::string& key, const std::string& bytes) {
  auto command = put(key, 0, 0, bytes);
  auto& record = *command.mutable_put_object()->mutable_record();
  record.set_size(bytes.size());
  record.mutable_body()->set_bytes(bytes);
  record.mutable_body()->set_crc32c(crc32c(bytes));
  return enveloped(command);
}

v1::Command revived(std::uint64_t place, bool versioned) {
  v1::Command command;
  command.mutable_revival()->set_above_tick(5000);
  auto& version = *command.mutable_revival()->mutable_version();
  version.set_bucket_id(bucket);
  version.set_key("k");
  auto& record = *version.mutable_record() = put("k", place).put_object().record();
  record.set_tick(place);
  record.set_version(versioned ? place : 0);
  record.set_modified_ms(77);
  return enveloped(command);
}

struct MachineMoments : machine_test {
  MachineMoments() {
    v1::Command raise;
    raise.mutable_raise_release()->set_release(9);
    run(raise);
  }

  status::Status step(moment_step::Step which, std::uint64_t moment = 9) {
    v1::Command command;
    command.mutable_moment()->set_id(moment);
    command.mutable_moment()->set_step(which);
    return run(enveloped(command)).status();
  }

  void begin() {
    ASSERT_EQ(step(moment_step::BEGIN), status::OK);
    ASSERT_EQ(step(moment_step::GO_ON), status::OK);
  }

  /// Keys and bodies; `between` is called after each page.
  std::map<std::string, std::string> shown(const std::function<void()>& between) {
    v1::PartitionQuery query;
    query.mutable_read_moment()->set_id(9);
    query.mutable_read_moment()->set_table(static_cast<std::uint32_t>(table::objects));
    query.mutable_read_moment()->set_prefix(keys::bucket(bucket));
    std::map<std::string, std::string> all;
    for (auto more = true; more; between()) {
      const auto page = ask(query).range_page();
      for (const auto& row : page.rows())
        EXPECT_TRUE(
            all.emplace(keys::read_tail(row.key()).value_or(keys::tail{}).key, row.body()).second);
      more = page.more();
      query.mutable_read_moment()->set_from(page.to().from());
    }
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

}  // namespace

TEST_F(MachineMoments, U6ShowsWhatWasWhileAllChangesAndKeepsNothingAfterwards) {
  std::mt19937_64 random{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same each time
  std::map<std::string, std::string> now;
  const auto change = [&](int times) {
    for (auto i = 0; i < times; ++i) {
      const auto key = std::to_string(random() % 4000);
      if (random() % 4 == 0) {
        run(delete_keys({key}));
        now.erase(key);
      } else {
        run(put_small(key, now[key] = std::to_string(random())));
      }
    }
  };
  change(6000);
  const auto then = now;
  begin();
  change(3000);
  restart();
  EXPECT_EQ(shown([&] { change(500); }), then);
  while (step(moment_step::END) == status::TOO_MUCH_AT_ONCE)
    change(1);
  EXPECT_EQ(rows_in(table::meta, machine::former_prefix), 0);
  EXPECT_EQ(rows_in(table::bodies), now.size());
}

TEST_F(MachineMoments, ABodyThatOnlyItKeepsIsVerifiedLikeAnyOther) {
  run(put_small("replaced", "first"));
  std::string row;
  store.scan(table::bodies, "", [&](std::string_view key, auto) {
    row = key;
    return false;
  });
  begin();
  run(put_small("replaced", "second"));
  run(put_small("new", "third"));
  store.put(table::bodies, row, "burst");
  for (const std::size_t at_once : {1, 100}) {
    std::vector<std::string> damaged;
    std::string from;
    do {
      const auto found = machine->scrub_bodies(from, at_once);
      damaged.insert(damaged.end(), found.damaged.begin(), found.damaged.end());
      from = found.next;
    } while (!from.empty());
    EXPECT_EQ(damaged, std::vector{row}) << at_once;
  }
  EXPECT_TRUE(machine->mend_body(row, "first"));
  EXPECT_EQ(shown([] {}).at("replaced"), "first");
}

TEST_F(MachineMoments, PagesThatItNamesAreNoGarbageUntilItLapses) {
  run(put("before", 1));
  run(put("kept", 2));
  run(delete_keys({"before"}));
  begin();
  run(delete_keys({"kept"}));
  now_ms += 100'000;
  EXPECT_EQ(step(moment_step::RENEW), status::OK);
  now_ms += 100'000;
  EXPECT_EQ(step(moment_step::BEGIN, 10), status::IN_USE);
  EXPECT_EQ(garbage().garbage_size(), 1);
  now_ms += 30'000;
  EXPECT_EQ(step(moment_step::RENEW), status::NO_SUCH_KEY);
  EXPECT_EQ(garbage().garbage_size(), 2);
}

TEST_F(MachineMoments, WritesWaitUntilAllHaveBegunButNotForLong) {
  run(open_client());
  const auto earlier = stamped(put("a", 1), 1), held = stamped(put("b", 2), 2);
  run(earlier);
  step(moment_step::BEGIN);
  EXPECT_EQ(run(earlier).status(), status::OK) << "it has run";
  EXPECT_EQ(run(held).status(), status::HELD);
  now_ms += 2001;
  EXPECT_EQ(run(held).status(), status::OK);
  EXPECT_EQ(step(moment_step::GO_ON), status::NO_SUCH_KEY);
}

TEST_F(MachineMoments, ANewLeaderHoldsNoWritesBack) {
  step(moment_step::BEGIN);
  machine->skip(machine->applied() + 1, 2);
  EXPECT_FALSE(stored_state(store).has_moment());
}

TEST_F(MachineMoments, ARangeIsNotGivenAwayUnderItNorDoesItBeginMeanwhile) {
  v1::Command give;
  give.mutable_range()->set_order(3);
  give.mutable_range()->mutable_give()->set_first(5);
  give.mutable_range()->mutable_give()->set_last(UINT64_MAX);
  begin();
  EXPECT_EQ(run(enveloped(give)).status(), status::IN_USE);
  step(moment_step::END);
  run(delete_keys({"k"}));
  EXPECT_EQ(run(enveloped(give)).status(), status::OK);
  EXPECT_EQ(step(moment_step::BEGIN), status::PRECONDITION_FAILED);
}

TEST_F(MachineMoments, RevivedVersionsKeepIdAndTimeAndReplaceNothing) {
  EXPECT_EQ(run(revived(100, false)).status(), status::OK);
  EXPECT_EQ(run(revived(200, true)).status(), status::OK);
  EXPECT_EQ(get("k").object().version(), 200);
  EXPECT_EQ(get("k").object().modified_ms(), 77);
  EXPECT_EQ(run(revived(200, true)).status(), status::ALREADY_EXISTS);
  EXPECT_EQ(run(revived(300, false)).status(), status::ALREADY_EXISTS) << "a second null version";
  EXPECT_EQ(run(revived(5001, true)).status(), status::INVALID);
  EXPECT_GT(run(put("k", 7)).tick(), 5000);
  EXPECT_EQ(run(revived(400, true)).status(), status::ALREADY_EXISTS) << "a client has written";
}

}  // namespace moments_test
