/// CLASS WORLD: a small virtual cluster with the bucket "data", whose collectors work within
/// seconds. The node a1 serves clients and keeps the metadata. Unmet expectations throw.
#pragma once

#include "tests/trials/class_checks.hpp"
#include "tests/trials/classes/class_orders.hpp"

namespace dunlin::testkit {

struct class_layout {
  std::string racks = "123123";  ///< one character for each of the storage nodes s1, s2 and so on
  std::string cluster_keys{}, object_keys{};
  std::string more{};  ///< further tables
};

class class_world {
public:
  class_world(std::uint64_t seed, const class_layout& layout);

  classes::ClassReport order(const classes::ClassOrder& what);
  /// Adds the class, and waits until the bucket has moved there.
  void use(const classes::ClassOrder& adding);
  void await_recoded(const std::string& bucket = "data");
  void await(const std::string& what, const std::function<bool()>& holds);
  void put(const std::string& key, std::size_t size, std::vector<http::header> headers = {});
  std::string random_bytes(std::size_t size);
  /// Names the objects of put() that a GET does not return exactly.
  std::vector<std::string> unreadable();
  /// Returns the troubles of all running nodes as one text.
  std::string troubles();
  static std::string node_table(const std::string& name, const std::string& roles, int number);

  virtual_cluster cluster;
  std::map<std::string, std::string> written;

private:
  std::mt19937_64 random_;
};

}  // namespace dunlin::testkit
