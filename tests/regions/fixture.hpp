/// Joined regions with the bucket "near" in the east and "far" in the west.
#pragma once

#include "tests/cluster/world_fixture.hpp"

#include <gmock/gmock.h>

namespace dunlin::testkit {

using testing::HasSubstr;

inline const std::string south = "ap-south-1";

struct joined_world : two_regions {
  explicit joined_world(const std::string& third = {}, std::uint64_t chosen = seeds(1).front())
      : two_regions(chosen, "[region]\nredirect = 'proxy'\n", true, third) {
    std::cout << "DUNLIN_SEED=" << seed() << "\n";
    if (!third.empty()) carry_out("s1", "join", order("n1", "invite", third).token());
    EXPECT_EQ(make("n1", "near", east).status, 200);
    EXPECT_EQ(make("n1", "far", west).status, 200);
    time().run_for(2s);
  }

  void carry_out(const node_id& at, const std::string& action, const std::string& word = {}) {
    EXPECT_EQ(order(at, action, word).refusal(), "");
    time().run_for(2s);
  }
  std::string region_in_state(const node_id& at, const std::string& wanted = "home") {
    const auto report = order(at, "list");
    for (const auto& one : report.regions())
      if (one.state() == wanted) return one.name();
    return {};
  }
  void lose(const std::string& region) {
    for (const auto& name : nodes_of(region))
      crash(name);
  }
  void bring_back(const std::string& region) {
    for (const auto& name : nodes_of(region))
      start(name);
    time().run_for(15s);
  }
  static std::string allowing(const std::vector<std::string>& users, const std::string& action,
                              const std::string& more = {}) {
    return fmt::format(
        R"({{"Statement":{{"Effect":"Allow","Action":"{}"{},"Principal":{{"AWS":["arn:aws:iam::000000000000:user/{}"]}}}}}})",
        action, more, fmt::join(users, R"(","arn:aws:iam::000000000000:user/)"));
  }
  void allow(const std::string& bucket, const std::vector<std::string>& users,
             const std::string& action = "s3:*") {
    const auto said =
        call("n1", "PUT", "/" + bucket,
             "policy=", allowing(users, action, R"(,"Resource":"arn:aws:s3:::)" + bucket + "/*\""));
    EXPECT_EQ(said.status, 204) << said.body;
    time().run_for(3s);
  }
};

}  // namespace dunlin::testkit
