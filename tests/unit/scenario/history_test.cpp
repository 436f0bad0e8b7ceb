// X5: the verdict on a scenario's history, and the few calls that it shows.
#include "apps/scenario/history.hpp"

#include <gmock/gmock.h>

namespace {

using namespace std::chrono_literals;
using dunlin::scenario::finding;
using dunlin::scenario::history;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using outcome = history::outcome;

class ScenarioHistory : public testing::Test {
protected:
  /// Each call takes 10 ms, and the next begins 10 ms later.
  void call(history::call what, outcome how, const history::value& seen = {},
            history::time stale_by = {}) {
    const auto number = calls.called(std::move(what), now);
    calls.answered(number, how, seen, seen.value_or("ok"), now + 10ms, stale_by);
    now += 20ms;
  }
  void put(const std::string& value, outcome how = outcome::done) {
    call({"/b/k", "put " + value, true, value}, how);
  }
  void put_if(const std::string& before, const std::string& value, outcome how) {
    call({"/b/k", "swap to " + value, true, value, history::value{before}}, how);
  }
  void get(const history::value& seen, history::time stale_by = {}) {
    call({"/b/k", "get"}, outcome::done, seen, stale_by);
  }
  void write_and_read(int from, int to) {
    for (auto i = from; i < to; ++i) {
      put("v" + std::to_string(i));
      get("v" + std::to_string(i));
    }
  }
  finding only_finding(bool used_before = false) const {
    const auto all = calls.judge(used_before).findings;
    EXPECT_EQ(all.size(), 1u);
    return all.empty() ? finding{finding::kind::undecided} : all.front();
  }

  history calls;
  history::time now{};
};

TEST_F(ScenarioHistory, X5_AListingReadsEachKeyThatTheRunHasWritten) {
  const auto list = [this](const std::vector<std::string>& keys) {
    calls.listed("/b/", keys, "list", calls.in_order(now), now += 20ms);
  };
  put("1", outcome::unknown);
  list({"foreign"});
  list({"foreign", "k"});
  EXPECT_THAT(calls.judge(false).findings, IsEmpty());
  EXPECT_THAT(calls.judge(false).text(), HasSubstr("2 listings judged"));
  list({});
  EXPECT_THAT(only_finding().text(), HasSubstr("list: not listed"));
}

TEST_F(ScenarioHistory, X5_AListingHasEachKeyOnceAndInOrder) {
  calls.listed("/b/", {"a", "b", "b"}, "list", now, now);
  EXPECT_EQ(only_finding().is, finding::kind::listing);
}

TEST_F(ScenarioHistory, ShowsThreeCallsOfAThousandForAStaleRead) {
  write_and_read(0, 300);
  get("v298");
  write_and_read(300, 500);
  const auto found = only_finding();
  EXPECT_EQ(found.is, finding::kind::stale);
  EXPECT_THAT(found.lines,
              ElementsAre(HasSubstr("put v298"), HasSubstr("put v299"), HasSubstr("get: v298")));
}

TEST_F(ScenarioHistory, ShowsTheWriteThatIsLostAndTheReadThatMissedIt) {
  write_and_read(0, 5);
  get(std::nullopt);
  const auto found = only_finding();
  EXPECT_EQ(found.is, finding::kind::lost);
  EXPECT_THAT(found.lines, ElementsAre(HasSubstr("put v"), HasSubstr("get")));
}

TEST_F(ScenarioHistory, AllowsAReadToBeAsStaleAsItsBoundAndNoMore) {
  write_and_read(0, 2);
  now += 900ms;
  get("v0", 1s);
  EXPECT_THAT(calls.judge(false).findings, IsEmpty());
  now += 100ms;
  get("v0", 1s);
  EXPECT_THAT(only_finding().lines.back(), HasSubstr("may be 1 s old"));
}

TEST_F(ScenarioHistory, LetsAWriteWithoutAnAnswerTakeEffectLateButOnlyOnce) {
  put("unsure", outcome::unknown);
  write_and_read(0, 2);
  get("unsure");
  EXPECT_THAT(calls.judge(false).findings, IsEmpty());
  put("last");
  get("unsure");
  EXPECT_EQ(only_finding().is, finding::kind::no_order);
}

TEST_F(ScenarioHistory, FindsTwoSwapsOfOneValue) {
  put("0");
  put_if("0", "1", outcome::done);
  put_if("0", "x", outcome::mismatch);
  EXPECT_THAT(calls.judge(false).findings, IsEmpty());
  put_if("0", "2", outcome::done);
  EXPECT_THAT(only_finding().text(), testing::AllOf(HasSubstr("swap to 2"), HasSubstr("put 0")));
}

TEST_F(ScenarioHistory, TakesWhatALiveKeyHeldBeforeOnlyUntilItIsWritten) {
  get("old");
  put("old");  // the same scenario once more
  put("new");
  EXPECT_THAT(calls.judge(true).findings, IsEmpty());
  EXPECT_EQ(only_finding(false).is, finding::kind::never_written);
  get("old");
  EXPECT_EQ(only_finding(true).is, finding::kind::stale);
}

TEST_F(ScenarioHistory, HasNoProofWithoutAReadAfterAnAcknowledgedWrite) {
  get(std::nullopt);
  put("refused", outcome::no_effect);
  put("1");
  EXPECT_EQ(calls.judge(false).proofs, 0u);
  get("1");
  EXPECT_EQ(calls.judge(false).proofs, 1u);
}

TEST_F(ScenarioHistory, IsUndecidedWhenTheSearchIsGivenUp) {
  write_and_read(0, 50);
  EXPECT_EQ(calls.judge(false, 10).findings.at(0).is, finding::kind::undecided);
}

TEST_F(ScenarioHistory, FindsAStaleReadThatBeginsAtTheVeryTimeOfTheAnswer) {
  put("old");
  put("new");
  now -= 10ms;
  get("old");
  EXPECT_EQ(only_finding().is, finding::kind::stale);
}

TEST_F(ScenarioHistory, CountsWhatItLeavesOut) {
  put("1");
  get("changed by a copy");
  calls.leave_out("/b/", "copied");
  EXPECT_THAT(calls.judge(false).findings, IsEmpty());
  EXPECT_EQ(calls.judge(false).text(), "no read or write was judged; 1 key not judged (copied)");
  EXPECT_THAT(calls.written_keys(), IsEmpty());
}

}  // namespace
