/// GOOGLETEST FIXTURES with a fresh cluster for each test; all of test_cluster is at hand in them.
///
///   class Shop : public dunlin::testing::Cluster {};
///   TEST_F(Shop, KeepsOrdersWhenANodeDies) { … endpoint() … crash(leader("orders")); … }
#pragma once

#include "client.hpp"
#include "test_cluster.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <random>
#include <string>

namespace dunlin::testing {

/// Real nodes with real sockets. Another size: `Shop() : Cluster({5}) {}`.
class Cluster : public ::testing::Test, public test_cluster {
protected:
  explicit Cluster(options wish = {}) : test_cluster{wish} {}

  /// A small client at endpoint().
  client s3() const { return {endpoint(), access_key(), secret_key()}; }
};

/// From the seed in DUNLIN_SEED, else from a fresh one, which a failed test prints.
class SimulatedCluster : public Cluster {
protected:
  explicit SimulatedCluster(int nodes = 3, std::uint64_t seed = chosen_seed())
      : Cluster{{nodes, seed}}, seed_{seed} {}
  ~SimulatedCluster() override {
    if (HasFailure()) std::cout << "the same cluster again: DUNLIN_SEED=" << seed_ << "\n";
  }

private:
  static std::uint64_t chosen_seed() {
    const char* given = std::getenv("DUNLIN_SEED");
    return given != nullptr && *given != 0 ? std::stoull(given) : std::random_device{}();
  }

  std::uint64_t seed_;
};

}  // namespace dunlin::testing
