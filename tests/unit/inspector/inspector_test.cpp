// U8: the bounds and leases of a node's inspector.
#include "actors/inspector/inspector.hpp"

#include "actors/inspector/summary.hpp"
#include "messages/dunlin/v1/cache.pb.h"
#include "messages/node.hpp"
#include "runtime/scheduling/turn_watch.hpp"
#include "runtime/simulation/virtual_time.hpp"

#include <gmock/gmock.h>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

namespace {

using namespace dunlin;
using namespace std::chrono_literals;
using inspection::watch_board;
using testing::HasSubstr;

node_manager_actor::behavior_type plain_manager() {
  return {[](const v1::GetNodeStatus&) { return v1::NodeStatus{}; },
          [](const v1::BeginDrain&) { return v1::BeginDrainReply{}; }};
}

class Inspector : public testing::Test {
protected:
  Inspector() {
    time.set_observer([](auto, caf::scheduled_actor& next) { scheduling::show_turn(&next); });
    actors->add("manager", inspection::named(manager, "GetNodeStatus"));
  }
  ~Inspector() override {
    caf::anon_send_exit(inspector, caf::exit_reason::kill);
    caf::anon_send_exit(manager, caf::exit_reason::kill);
    time.run_for(1min);
  }

  v1::Inspected inspect(const v1::Inspect& wish) {
    v1::Inspected said;
    system.spawn([&](caf::event_based_actor* self) {
      ask(
          self, inspector, 1s, wish, [&](const v1::Inspected& it) { said = it; },
          [](const caf::error&) { FAIL(); });
    });
    time.settle();
    return said;
  }
  v1::Inspected send(const std::string& name, const std::string& message, bool unsafe = false) {
    v1::Inspect wish;
    wish.mutable_ask()->set_name(name);
    wish.mutable_ask()->set_message(message);
    wish.mutable_ask()->set_unsafe(unsafe);
    return inspect(wish);
  }
  v1::Inspected fill_disk(std::uint64_t holder) {
    v1::Inspect wish;
    wish.mutable_faults()->set_holder(holder);
    wish.mutable_faults()->set_lease_ms(10'000);
    wish.mutable_faults()->mutable_faults()->set_disk_full(true);
    return inspect(wish);
  }
  v1::Inspected watch(std::uint64_t watcher) {
    v1::Inspect wish;
    wish.mutable_watch()->set_watcher(watcher);
    wish.mutable_watch()->add_names("manager");
    return inspect(wish);
  }

  struct testing_config : caf::actor_system_config {
    testing_config() { set("scheduler.policy", caf::atom("testing")); }
  } config;
  caf::actor_system system{config};
  simulation::event_loop events;
  simulation::virtual_time time{system, events};
  std::shared_ptr<inspection::directory> actors =
      std::make_shared<inspection::directory>(system.clock());
  node_manager_actor manager = system.spawn(plain_manager);
  bool full = false;
  inspector_actor inspector =
      spawn_inspector(system, {"n1", actors, nullptr, [this](auto&, const v1::Faults& now) {
                                 full = now.disk_full();
                                 return std::string();
                               }});
};

TEST_F(Inspector, AsksByNameAndSendsWhatIsUnsafeOnlyWhenToldSo) {
  EXPECT_EQ(send("manager", "").message(), "NodeStatus");
  EXPECT_THAT(send("manager", "BeginDrain").failure().detail(), HasSubstr("needs --unsafe"));
  EXPECT_EQ(send("manager", "BeginDrain", true).message(), "BeginDrainReply");
  EXPECT_THAT(send("manger", "").failure().detail(), HasSubstr("did you mean 'manager'?"));
  EXPECT_THAT(send("manager", "GetNodStatus").failure().detail(), HasSubstr("'GetNodeStatus'?"));
}

TEST(MessageSummary, U8_ItIsBoundedAndShowsKeysOnlyIfAllowedAndValuesNever) {
  v1::CacheBatch batch;
  batch.set_queue("n3");
  auto& changes = *batch.add_changes();
  changes.set_type("object");
  auto& update = *changes.add_updates();
  update.set_tick(7);
  update.set_key(std::string(16, 'b') + "a\nkey");
  update.set_value("private");
  EXPECT_EQ(inspection::sender_in(batch), "n3");
  EXPECT_EQ(inspection::summarize(batch, true),
            R"(changes{type="object" updates{tick=7 key="a\nkey"}})");
  EXPECT_EQ(inspection::summarize(batch, false), R"(changes{type="object" updates{tick=7 key=?}})");
  for (int number = 0; number < 1000; ++number)
    changes.add_updates()->set_key(std::string(1000, '\xff'));
  EXPECT_LT(inspection::summarize(batch, true).size(), inspection::summary_bytes_max + 8);
}

TEST_F(Inspector, U8_AWatcherThatMayNotSeeKeysGetsNoneThatWereCollected) {
  v1::Inspect with_keys;
  with_keys.mutable_watch()->set_watcher(1);
  with_keys.mutable_watch()->add_names("manager");
  with_keys.mutable_watch()->set_shows_keys(true);
  inspect(with_keys);
  send("manager", "");
  EXPECT_EQ(inspect(with_keys).events_size(), 1);
  send("manager", "");
  EXPECT_EQ(watch(1).events_size(), 0);
}

TEST_F(Inspector, AnyActorReportsWhatWaitsInItsMailboxAndWhatItWaitsFor) {
  const auto busy = system.spawn([](caf::event_based_actor* self) -> caf::behavior {
    call_later(self, 5s, [] {});
    return {[](const v1::BeginDrain&) {}};
  });
  actors->add("busy", {busy.address()});
  time.settle();
  // The backlog arrives just before the question.
  time.set_observer([&, left = 20](auto, caf::scheduled_actor& next) mutable {
    for (; left > 0 && next.id() == inspector.id(); --left)
      caf::anon_send(busy, v1::BeginDrain{});
  });
  v1::ActorStatus status;
  EXPECT_TRUE(status.ParseFromString(send("busy", "").payload()));
  EXPECT_EQ(status.messages_waiting(), 20U);
  EXPECT_THAT(status.next_messages(),
              testing::ElementsAreArray(std::vector<std::string>(8, "BeginDrain")));
  EXPECT_EQ(status.replies_awaited(), 1U);

  time.run_for(6s);
  const auto idle = send("busy", "GetActorStatus");
  EXPECT_EQ(idle.message(), "ActorStatus");
  EXPECT_EQ(idle.payload(), "");
  EXPECT_EQ(busy->ctrl()->strong_refs, 1U) << "a question still holds the actor";
  EXPECT_EQ(send("manager", "GetActorStatus").message(), "ActorStatus");
}

TEST_F(Inspector, AnActorThatEndsBeforeItReportsGivesAFailure) {
  time.settle();
  time.set_observer([this](auto, caf::scheduled_actor& next) {
    if (next.id() == inspector.id())
      caf::anon_send<caf::message_priority::high>(caf::actor_cast<caf::actor>(manager),
                                                  caf::exit_msg{nullptr, caf::exit_reason::kill});
  });
  const auto said = send("manager", "GetActorStatus");
  EXPECT_TRUE(said.has_failure());
  EXPECT_THAT(said.failure().detail(), testing::Not(HasSubstr("no actor")));
}

TEST_F(Inspector, HealsWhenALeaseIsNotRenewedAndHasOneHolderUntilThen) {
  EXPECT_FALSE(fill_disk(1).has_failure());
  time.run_for(9s);
  EXPECT_THAT(fill_disk(2).failure().detail(), HasSubstr("another shell"));
  fill_disk(1);
  time.run_for(9s);
  EXPECT_TRUE(full);
  time.run_for(2s);
  EXPECT_FALSE(full);
  EXPECT_FALSE(fill_disk(2).has_failure());
}

TEST_F(Inspector, CountsWhatAWatcherHasNoRoomFor) {
  watch(1);
  for (std::size_t i = 0; i < watch_board::events_max + 5; ++i)
    caf::anon_send(manager, v1::GetNodeStatus{});
  time.settle();
  const auto said = watch(1);
  ASSERT_EQ(said.events_size(), watch_board::events_max);
  EXPECT_EQ(said.events_missed(), 5u);
  EXPECT_EQ(said.events(0).what(), "GetNodeStatus");
}

TEST_F(Inspector, TellsOfAnEndAndForgetsTheName) {
  watch(1);
  caf::anon_send_exit(manager, caf::exit_reason::kill);
  time.settle();
  const auto said = watch(1);
  ASSERT_FALSE(said.events().empty());
  EXPECT_EQ(said.events().rbegin()->kind(), v1::ActorEvent::ENDED);
  EXPECT_THAT(send("manager", "").failure().detail(), HasSubstr("no actor"));
}

TEST_F(Inspector, HasFewWatchersAndEndsThoseThatAreGone) {
  for (std::uint64_t i = 0; i < watch_board::watchers_max; ++i)
    EXPECT_FALSE(watch(i).has_failure());
  EXPECT_TRUE(watch(99).has_failure());
  time.run_for(watch_board::lease + 1s);
  EXPECT_FALSE(actors->watched());
  EXPECT_FALSE(watch(99).has_failure());
}

}  // namespace
