/// A CLUSTER TO TEST YOUR PROGRAM AGAINST, in the test's own process: real nodes, or simulated ones
/// behind a real endpoint, and faults for both. dunlin/gtest.hpp makes a fixture of it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::testing {

struct options {
  int nodes = 3;  ///< 1 to 16, called "n1", "n2", …
  /// Simulated from this seed, one such cluster at a time. Its time passes only while a request or
  /// a function of test_cluster is under way, and requests are served one after the other.
  std::optional<std::uint64_t> seed{};
};

/// Functions throw std::runtime_error with the reason. Thread safe.
class [[gnu::visibility("default")]] test_cluster {
public:
  /// Takes requests when this returns.
  explicit test_cluster(options wish = {});
  test_cluster(const test_cluster&) = delete;
  test_cluster& operator=(const test_cluster&) = delete;
  ~test_cluster();

  /// "http://127.0.0.1:23456": of one node more, "door", which holds no data and leads nothing.
  std::string endpoint() const;
  std::string endpoint(const std::string& node) const;
  /// Of the root user, who may do everything.
  std::string access_key() const;
  std::string secret_key() const;

  /// Without the door.
  std::vector<std::string> nodes() const;
  /// The node that leads the partition of this bucket's objects; waits for an election.
  std::string leader(const std::string& bucket);

  // Each fault lasts until heal(), or its own opposite.
  void crash(const std::string& node);
  void start(const std::string& node);
  /// Only in a simulated cluster: threads of this process cannot be stopped from outside.
  void pause(const std::string& node);
  void resume(const std::string& node);
  /// From all other nodes.
  void cut(const std::string& node);
  void cut(const std::string& node, const std::string& other);
  void slow(const std::string& node, std::chrono::milliseconds each_way);
  void fill_disk(const std::string& node);
  void lose_cache_updates(double fraction);
  /// Ends them all, and waits until every node is ready.
  void heal();

  /// In the cluster's time: a simulated minute passes in about a second.
  void sleep(std::chrono::milliseconds time);
  /// Whether `holds` is true within so much of the cluster's time; an exception counts as not yet.
  bool eventually(std::chrono::milliseconds within, const std::function<bool()>& holds);

private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace dunlin::testing
