// Somebody else's code, and its tests against a cluster in their own process.
#include <dunlin/gtest.hpp>

namespace shop {

class store {
public:
  store(const std::string& endpoint, const std::string& access_key, const std::string& secret_key)
      : s3_{endpoint, access_key, secret_key} {
    s3_.create_bucket("orders");
  }
  void add(const std::string& order) { s3_.put("orders", order, "ordered"); }
  bool has(const std::string& order) { return !s3_.keys("orders", order).empty(); }

private:
  dunlin::client s3_;
};

}  // namespace shop

using namespace std::chrono_literals;

class Shop : public dunlin::testing::Cluster {};

TEST_F(Shop, KeepsOrdersWhenANodeDies) {
  shop::store orders{endpoint(), access_key(), secret_key()};
  orders.add("42");
  crash(leader("orders"));
  EXPECT_TRUE(eventually(5s, [&] { return orders.has("42"); }));
}

class SimulatedShop : public dunlin::testing::SimulatedCluster {};

TEST_F(SimulatedShop, KeepsOrdersWhenANodeStandsStill) {
  shop::store orders{endpoint(), access_key(), secret_key()};
  orders.add("42");
  pause(leader("orders"));
  EXPECT_TRUE(eventually(30s, [&] { return orders.has("42"); }));
}
