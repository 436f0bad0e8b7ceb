/// NODE STATUS: what a node's admin listener answers to GET /status (decision 22), as plain structs
/// and as JSON. The command line, the console and the node itself share it.
/// {"name","pid","version","roles":[…],"state","s3":"http://…"|null,"balancer":"http://…"|null,"incarnation","uptime_s",
///  "peers":[{"node","connected","error"}],
///  "partitions":[{"id","role","leader","term","commit","applied","members":[…],"first_hash","last_hash"}],
///  "storage":{…},"warnings":[…]}
#pragma once

#include "messages/vocabulary.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::assembly {

struct peer_status {
  node_id node;
  bool connected = false;
  std::string error;  ///< why not; empty if connected
  bool idle = false;  ///< the link is closed until it is needed
};

/// As v1::ClusterFacts.
struct cluster_facts {
  std::string founding;                      ///< empty: not drawn yet
  std::optional<std::int64_t> backup_age_s;  ///< none: no backup is recorded
  bool restoring = false;                    ///< a restore of the whole cluster is unfinished
  std::uint64_t lost_objects = 0;            ///< on the list of `dunlin damage`
  bool has_unlisted_losses = false;
};

struct replica_status {
  partition_id id = 0;
  std::string role;  ///< leader, follower, candidate, learner, stopped
  node_id leader;    ///< empty: not known
  std::uint64_t term = 0;
  std::uint64_t commit = 0;
  std::uint64_t applied = 0;
  std::vector<node_id> members;
  std::string first_hash;  ///< "0x0000000000000000", inclusive; empty for the root partition
  std::string last_hash;   ///< inclusive
  std::uint64_t known_commit = 0;   ///< of the leader, as far as it has been heard
  bool learner = false;             ///< new disk: it neither votes nor counts yet
  std::uint32_t release = 0;        ///< whose commands the partition takes
  std::string from_key, until_key;  ///< where it begins or ends within a bucket; quoted, for people
  std::vector<std::string> sealing_keys;  ///< the names of those that its objects need
  cluster_facts facts;                    ///< only the root partition has them
  bool resting = false;
};

/// What the node's discovery daemon says of one that is not plainly well, or not in service.
struct member_doubt {
  node_id node;
  std::string state;  ///< as in discovery.proto
  std::uint64_t since_ms = 0;
  std::string duty;
  std::vector<node_id> accusers;
};

/// As v1::DiskStatus.
struct disk_status {
  std::string folder;
  std::string kind;  ///< ssd, hdd
  std::string state;
  std::uint64_t pages = 0;
  std::uint64_t bytes = 0;
  std::uint64_t room = 0;
};

/// As v1::SetGroup.
struct set_group {
  std::string storage_class;
  std::vector<node_id> nodes;
  std::uint32_t needed = 1;
  std::uint32_t quorum = 1;
  std::uint32_t count = 1;
  bool coded = false;
};

/// What the node's map says; at epoch 0 only holders: the cluster is as it was founded.
struct roster_status {
  std::uint64_t epoch = 0;
  std::vector<node_id> holders;  ///< of replicas or copies
  std::vector<node_id> removed;
  std::vector<partition_id> partitions;  ///< that own buckets
  std::vector<node_id> spares{};         ///< unused nodes of pools
  std::vector<set_group> sets{};         ///< none: this node does not tell
};

struct node_status {
  node_id name;
  std::int64_t pid = 0;
  std::string version;
  std::vector<std::string> roles;
  std::string state;  ///< starting, ready, draining
  std::optional<std::string> s3;
  std::optional<std::string> balancer;  ///< where clients find it, if it is one
  std::uint64_t incarnation = 0;
  std::uint64_t uptime_s = 0;
  std::vector<peer_status> peers;
  std::vector<replica_status> partitions;
  std::map<std::string, std::uint64_t>
      storage;  ///< pages, bytes, free_bytes, …; empty without the role
  std::vector<std::string> warnings;
  std::vector<std::string> troubles;  ///< why the cluster is not as it was promised to be
  /// One for each trouble (trouble_kinds.hpp). Releases before 18 do not tell.
  std::vector<std::string> trouble_kinds;
  /// Their names, that for new objects first. None: no access node, or of a release that does not
  /// tell.
  std::optional<std::vector<std::string>> sealing_keys;
  std::vector<member_doubt> doubts;
  roster_status roster;
  std::string bundle;            ///< its mark; empty, as the next: of a release that does not tell
  std::string certificate_ends;  ///< 2056-12-19
  std::vector<disk_status> disks;  ///< none: it has its own folder only
};

std::string to_json(const node_status& status);

/// ec::bad_message if it is no such JSON; unknown members are passed over, missing ones are empty.
result<node_status> parse_node_status(std::string_view json);

}  // namespace dunlin::assembly
