// U4: the fixture for other people's tests, with real nodes and with simulated ones.
#include <dunlin/gtest.hpp>

#include <gmock/gmock.h>

#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using dunlin::testing::test_cluster;
using testing::HasSubstr;
using testing::ThrowsMessage;

dunlin::client client_of(const test_cluster& cluster, const std::string& endpoint) {
  return {endpoint, cluster.access_key(), cluster.secret_key()};
}

class EitherCluster : public dunlin::testing::Cluster, public testing::WithParamInterface<bool> {
protected:
  EitherCluster() : Cluster{{3, GetParam() ? std::optional<std::uint64_t>{7} : std::nullopt}} {
    eventually(30s, [this] { return store.create_bucket("orders"), true; });
    store.put("orders", "42", "a tern");
  }
  bool can_read() {
    return eventually(30s, [this] { return store.get("orders", "42") == "a tern"; });
  }

  dunlin::client store = s3();
};

INSTANTIATE_TEST_SUITE_P(, EitherCluster, testing::Bool(),
                         [](const auto& one) { return one.param ? "Simulated" : "Real"; });

TEST_P(EitherCluster, KeepsItsEndpointAndItsObjectsWhenTheLeaderDies) {
  const auto old = leader("orders");
  crash(old);
  EXPECT_THROW(client_of(*this, endpoint(old)).buckets(), std::runtime_error);
  EXPECT_TRUE(can_read());
  EXPECT_NE(leader("orders"), old);
  heal();
  EXPECT_EQ(client_of(*this, endpoint(old)).get("orders", "42"), "a tern");
}

TEST_P(EitherCluster, ElectsAnotherLeaderWhenOneIsCutOff) {
  const auto old = leader("orders");
  cut(old);
  EXPECT_TRUE(eventually(30s, [&] { return leader("orders") != old; }));
  EXPECT_TRUE(can_read());
  heal();
}

TEST_P(EitherCluster, RefusesWritesWhileAllDisksAreFullAndEndsWithTheFaultHeld) {
  for (const auto& node : nodes())
    fill_disk(node);
  slow("n1", 5ms);
  EXPECT_TRUE(eventually(30s, [this] {
    try {
      store.put("orders", "43", "no room");
      return false;
    } catch (const dunlin::refused& no) {
      return no.status() >= 500;
    }
  }));
  EXPECT_TRUE(can_read());
}

TEST_P(EitherCluster, SaysWhatItCannotDo) {
  EXPECT_THAT([this] { crash("n4"); },
              ThrowsMessage<std::runtime_error>(HasSubstr("did you mean")));
  EXPECT_THAT([this] { leader("nothing"); },
              ThrowsMessage<std::runtime_error>(HasSubstr("no bucket")));
  EXPECT_THROW(lose_cache_updates(2), std::runtime_error);
  EXPECT_FALSE(eventually(100ms, []() -> bool { throw std::runtime_error("never"); }));
  if (GetParam())
    EXPECT_THAT(
        [] {
          test_cluster({1, 1});
        },
        ThrowsMessage<std::runtime_error>(HasSubstr("one simulated")));
  else
    EXPECT_THAT([this] { pause("n1"); },
                ThrowsMessage<std::runtime_error>(HasSubstr("only a simulated")));
  EXPECT_TRUE(can_read());
}

TEST(TestCluster, ComesOneAfterTheOtherEachEmpty) {
  for (const auto& seed : {std::optional<std::uint64_t>{1}, {}, {2}, {}}) {
    test_cluster cluster{{1, seed}};
    auto store = client_of(cluster, cluster.endpoint());
    EXPECT_TRUE(store.buckets().empty());
    store.create_bucket("mine");
    const std::string large(3'000'000, 'x');
    store.put("mine", "a key/..", large);
    EXPECT_TRUE(store.get("mine", "a key/..") == large);
  }
}

TEST(TestCluster, TakesRealSignaturesAfterItsOwnTimeHasRunAhead) {
  test_cluster cluster{{1, 3}};
  cluster.pause("n1");
  cluster.sleep(20min);
  cluster.heal();
  EXPECT_NO_THROW(client_of(cluster, cluster.endpoint()).create_bucket("late"));
}

}  // namespace
