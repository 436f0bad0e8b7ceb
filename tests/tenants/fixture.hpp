/// Two tenants and the default account, in two regions of one node each.
#pragma once

#include "tests/trials/tenants/tenant_world.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

class Tenants : public testing::Test {
protected:
  explicit Tenants(int nodes = 1, const std::string& keys = {}) : world(1, nodes, keys) {}

  virtual_cluster::answer get(const credentials& who, const customer& from,
                              const std::string& region = first_site) {
    return world.as(who, region, "GET", "/" + from.bucket + "/data", "");
  }

  tenant_world world;
  customer one = world.add_customer("one"), two = world.add_customer("two"),
           plain = world.add_customer("default");
};

}  // namespace dunlin::testkit
