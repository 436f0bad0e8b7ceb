/// DAMAGE WORLD: a virtual cluster whose buckets use copies, a code, an external store, versions
/// and files. The nodes n1 to n3 keep the metadata and serve clients, and s1 to s4 keep the pages
/// on two disks each. Unmet expectations throw.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/damage/protocol.hpp"

#include <set>

namespace dunlin::testkit {

/// The names are those of damage_world::written.
using item_names = std::set<std::string>;

class damage_world {
public:
  /// "kept" has versions, and a lifecycle rule of 90 days. "home" holds files.
  static constexpr std::array buckets{"copied", "coded", "cold", "kept", "home"};
  static inline const std::vector<node_id> servers{"n1", "n2", "n3"},
      stores{"s1", "s2", "s3", "s4"};

  explicit damage_world(std::uint64_t seed, const std::string& scrub_interval = "28d");

  /// These repeat a request until it succeeds. They return the item's name.
  std::string put(const std::string& bucket, const std::string& key, std::size_t size);
  std::string put_as_upload(const std::string& bucket, const std::string& key, std::size_t size);
  void remove(const std::string& name);
  /// Overwrites a part of a file in the root directory through NFS.
  void patch(const std::string& path, std::uint64_t offset, std::size_t size);
  void split(const std::string& bucket, const std::string& key);

  /// Replaces the node's folder and its second disk while it is off.
  void lose_node(const node_id& name);
  void lose_second_disk(const node_id& name);
  /// Frees all copies and fragments of the item's pages, without any sign.
  void erase_pages(const std::string& name);
  void set_all_clocks(std::chrono::milliseconds ahead);

  damage::DamageReport order(damage::DamageOrder::Action action, const std::string& bucket = {},
                             bool is_deep = false);
  /// Runs a scrub to its end.
  damage::Scrub scrub(const std::string& bucket = {}, bool is_deep = false);
  item_names listed();
  /// Reads everything. `wrong` gets the answers that neither give the bytes nor admit a loss.
  item_names unreadable(std::vector<std::string>* wrong = nullptr);
  v1::ClusterFacts facts();
  void await(const std::string& what, const std::function<bool()>& holds);
  /// Waits until all nodes run, and repair has done what it can.
  void settle();
  virtual_cluster::answer get(const std::string& name);

  virtual_cluster cluster;
  /// By "BUCKET/KEY", or "BUCKET/KEY?versionId=ID".
  std::map<std::string, std::string> written;
  std::mt19937_64 random;

private:
  virtual_cluster::answer insist(const std::string& method, const std::string& name,
                                 const std::string& body = {});
  std::string note(const std::string& name, const virtual_cluster::answer& said, std::string bytes);
  std::string random_bytes(std::size_t size);
  node_id any_server();

  std::map<std::string, std::set<std::string>> pages_;  ///< that appeared with each item
};

}  // namespace dunlin::testkit
