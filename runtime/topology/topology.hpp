/// TOPOLOGY: a cluster as its file describes it (U1, decision 21), read into plain structs. The
/// file seeds an empty cluster and names each node's own addresses and folders.
#pragma once

#include "messages/vocabulary.hpp"
#include "runtime/balance/settings.hpp"

#include <any>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <typeindex>
#include <vector>

namespace dunlin::topology {

enum class role : std::uint8_t { database, storage, access, queue, balancer };
/// In the enum's order.
inline constexpr std::array all_roles{role::database, role::storage, role::access, role::queue,
                                      role::balancer};
std::string_view to_string(role which);

struct endpoint {
  std::string host;  ///< numeric address or name
  std::uint16_t port = 0;
  std::string text() const;  ///< "127.0.0.1:7101", "[::1]:7101"
  bool loopback() const;
};

/// A folder for the pages of a storage node (docs/decisions/0036).
struct page_folder {
  std::string path;             ///< absolute
  bool slow = false;            ///< of class "hdd"
  std::uint64_t bytes_max = 0;  ///< of pages; 0: what the file system takes
  bool drain = false;
};

struct node {
  node_id name;
  std::set<role> roles;
  endpoint control;                    ///< peer links
  endpoint bulk;                       ///< object bytes
  endpoint admin;                      ///< HTTP+JSON, bearer token
  std::optional<endpoint> s3;          ///< access nodes only: clients that no balancer places
  std::optional<endpoint> balancer;    ///< balancers only: their clients (B1)
  std::optional<endpoint> leg;         ///< access nodes only: what balancers have placed
  double capacity = 1;                 ///< of an access node, in unit nodes (B2)
  std::string peer_group = "default";  ///< of an access node: who exchanges levels (B8)
  std::string rack = "default";
  std::uint64_t network_per_second = 1u << 30;  ///< bytes to and from clients
  std::string folder;  ///< absolute after reading; relative ones start at the file's folder
  std::optional<endpoint> gate{};     ///< access nodes only: where other regions come in
  std::optional<endpoint> pages{};    ///< storage nodes only: clients with tickets
  std::optional<endpoint> seed{};     ///< control address of the node through which it joins
  std::uint32_t weight = 1;           ///< of a storage node: its share of the replica sets
  std::vector<page_folder> disks{};   ///< beside `folder`, which may be among them
  std::optional<endpoint> nfs{};      ///< balancers and access nodes only: NFS clients
  std::optional<endpoint> console{};  ///< access nodes only: browsers
  std::string zone{};
  std::vector<std::string> labels{};         ///< by which storage classes choose nodes
  std::string pool{};                        ///< not empty: it begins as a spare of this pool
  std::uint64_t disk_per_second = 1u << 30;  ///< bytes that an access node may read and write
  /// The host on which control, bulk and admin listen. Empty: the hosts of their addresses.
  std::string bind{};
};

/// Of the near caches of one type (docs/decisions/0011).
struct cache_settings {
  bool validated = false;  ///< every read asks the leader; else what is proved is served
  std::chrono::milliseconds time_to_live{300'000};
  std::chrono::milliseconds staleness_max{1'000};  ///< unless validated
  std::uint32_t items_max = 20'000;
  std::uint64_t bytes_max = 64u << 20;
  bool values = true;   ///< changes carry the item as it is now
  bool mirror = false;  ///< all items are held, not only those that were asked for (Q22)
  std::chrono::milliseconds invalidation_interval{0};  ///< drops all this often (Q23); 0: never
};

/// By type (messages/cache_types.hpp): every one that a file may speak of is there.
using cache_table = std::map<std::string, cache_settings, std::less<>>;
cache_table default_caches();

/// Of the message queues.
struct queue_settings {
  std::chrono::milliseconds window{20};            ///< changes of one go out together
  std::uint32_t attempts = 3;                      ///< to tell a subscriber that is not heard
  std::chrono::milliseconds time_to_live{60'000};  ///< of a change in a queue
  std::chrono::milliseconds news_interval{250};    ///< leaders are asked so often what is newest
  std::string carrier{};             ///< the target through which batches travel; empty: the links
  std::string selection = "random";  ///< how a leader chooses the queue for its changes (Q7)
};

/// What goes wrong on purpose, for trials.
struct fault_settings {
  double cache_update_loss = 0;  ///< of the messages between queues and subscribers, this fraction
};

/// Among other clusters (docs/regions.md).
struct region_settings {
  bool forwards_at_once = false;  ///< else who has signed for another region hears 301 first
  std::chrono::milliseconds offline_max{7 * 24 * 3600'000ll};  ///< users as last known; 0: for ever
  std::string endpoint;  ///< URL of S3 as others tell it; empty: of the first node that has one
  std::uint64_t replication_per_second = 128U << 20U;  ///< bytes that one access node sends
};

struct console_settings {
  std::vector<std::string> hosts;  ///< further names under which browsers reach it
  bool operators = false;          ///< operators may sign in from other machines
  bool insecure = false;           ///< plain HTTP on addresses other than loopback
};

/// What a person gets whose claim has this value.
struct sign_in_grant {
  enum class right : std::uint8_t { none, read, change };
  std::string claim, value;
  std::string role{};  ///< an ARN; empty: none
  right as_operator = right::none;
  bool operator==(const sign_in_grant&) const = default;
};

/// An OpenID Connect provider whose tokens can be exchanged for a role (docs/users.md).
struct oidc_provider {
  std::string issuer;
  std::vector<std::string> audiences;
  std::string ca_file{};         ///< absolute; empty: the machine's CAs
  std::string jwks_file{};       ///< absolute; empty: the keys come from the issuer
  std::string console_client{};  ///< empty: the console does not offer this provider
  std::string console_role{};
  std::string console_secret_file{};  ///< absolute; empty: the client has no secret
  std::vector<std::string> console_scopes{"openid", "profile", "email"};
  std::string name_claim = "email";
  std::vector<sign_in_grant> grants{};
  bool operator==(const oidc_provider&) const = default;
};

struct nfs_settings {
  std::chrono::milliseconds lease{90'000};
  std::uint32_t connections_max = 1024;  ///< at one access node
  std::vector<std::string> clients;      ///< the networks that may mount a new file bucket
  std::vector<std::string> high_ports;   ///< the networks from which every export allows them
  bool insecure = false;                 ///< NFS may listen on addresses other than loopback
  std::string certificate, key;          ///< PEM files; absolute; empty: no RPC over TLS
  std::string keytab;                    ///< absolute; empty: no Kerberos
  /// The user id, the group id and any further groups of each Kerberos principal.
  std::map<std::string, std::vector<std::uint32_t>> principals;
};

/// A storage class that the cluster adds by itself (docs/durability.md).
struct class_settings {
  std::string name;
  std::uint32_t copies = 0, data = 0, parity = 0;
  std::string domain = "host";
  std::uint32_t per_domain = 1;
  std::vector<std::string> labels{};
  std::uint32_t sets = 32;
  bool is_default = false;
};

/// A webhook or a broker that takes events (docs/events.md).
struct event_target {
  enum class kind : std::uint8_t { webhook, amqp, mqtt, stomp, kafka };

  std::string name;
  kind protocol = kind::webhook;
  bool secure = false;
  endpoint at{};
  std::string origin{};  ///< the scheme, host and port, which may be shown
  std::string path{};    ///< with the query; it may contain a token, so it is never shown
  std::string user{}, secret_file{}, ca_file{};
  bool insecure = false;  ///< allows plain connections beyond loopback
  std::string exchange = "amq.topic";
  std::string sasl_mechanism = "PLAIN";
  std::string topic{};
  std::vector<std::string> buckets{};  ///< patterns of the buckets that may name it
  std::uint64_t backlog_max = 64U << 20U;
  bool drops = false;
  std::vector<std::string> accounts{"000000000000"};  ///< whose buckets may name it; "*": all
  std::string certificate_file{}, key_file{};         ///< of the client; both or neither
  std::string authorization_file{};  ///< holds the value of a webhook's Authorization header
  bool requires_subscriber = true;   ///< of an MQTT or STOMP topic
};

/// Publishes the cache updates of some types to a target.
struct cache_feed {
  std::string target;
  std::vector<std::string> types{};  ///< ascending
  std::string topic_prefix{};
};

/// Addresses that serve one tenant alone (docs/tenants.md).
struct tenant_endpoint {
  std::string name, account;
  std::map<node_id, endpoint> s3{}, nfs{};
  std::string certificate{}, key{};  ///< PEM files; absolute; empty: those of [s3] and [nfs]
};

struct tenant_settings {
  std::uint32_t concurrency = 16;  ///< requests that run at once on a node while accounts compete
  std::chrono::milliseconds space_interval = std::chrono::hours(1);
  std::uint32_t usage_days = 100;
};

/// The values of the sections that declare their own struct, by its type. A new section goes here
/// instead of into `settings`, so that this header does not change (sections.cpp).
class section_values {
public:
  /// Returns the defaults if nothing was set.
  template <class Section>
  const Section& get() const {
    static const Section defaults{};
    const auto found = all_.find(typeid(Section));
    return found == all_.end() ? defaults : std::any_cast<const Section&>(found->second);
  }
  template <class Section>
  Section& edit() {
    return std::any_cast<Section&>(all_.try_emplace(typeid(Section), Section{}).first->second);
  }

private:
  std::map<std::type_index, std::any> all_;
};

struct settings {
  std::string name;    ///< of the cluster, checked in every hello
  std::string folder;  ///< absolute: CA, bundles, credentials, run files; node folders by default
  std::string region = "us-east-1";
  bool plain_transport = false;  ///< no TLS between nodes: loopback benchmarks only
  bool s3_insecure = false;      ///< plain S3 on addresses other than loopback
  std::string s3_certificate;    ///< PEM file, chain included; absolute; empty: S3 without TLS
  std::string s3_key;            ///< PEM file; absolute
  std::vector<std::string> s3_domains;       ///< buckets may stand before them: bucket.s3.example
  std::vector<std::string> website_domains;  ///< the same, for buckets that are served as websites
  std::vector<std::string> trusted_proxies;  ///< addresses and networks
  std::string object_ownership = "BucketOwnerEnforced";  ///< the default for new buckets
  bool s3_any_host = false;   ///< a Host outside these domains never names a bucket
  bool signature_v2 = false;  ///< whether version 2 is accepted in the Authorization header
  /// ListBuckets then shows a user without that right the buckets that the user can reach.
  bool list_reachable_buckets = false;
  std::vector<std::string> cors_origins;  ///< may use the buckets that have no CORS rules
  std::chrono::milliseconds lifecycle_day = std::chrono::days(1);

  std::uint32_t partitions = 3;          ///< besides the root partition
  std::uint32_t partition_replicas = 3;  ///< odd; root has as many
  std::uint32_t replica_sets = 64;
  std::uint32_t object_replicas = 3;
  std::uint32_t write_quorum = 2;               ///< a majority of the replicas by default
  std::uint64_t repair_per_second = 64u << 20;  ///< bytes that a node fetches to mend its copies
  std::chrono::milliseconds scrub_interval{
      28 * 24 * 3600'000ll};  ///< every page is read this often; 0: never

  std::chrono::milliseconds heartbeat{200};
  std::chrono::milliseconds election{1000};
  bool read_lease = false;
  std::uint64_t wal_segment_bytes = 16u << 20;
  std::uint64_t wal_bytes_max = 1ull << 30;
  std::uint32_t page_bytes = 1u << 20;
  std::uint64_t small_bytes = 16u << 10;        ///< objects up to it lie beside their rows
  std::uint32_t requests_max = 256;             ///< S3 requests in flight at one access node
  std::uint32_t connections_max = 1024;         ///< S3 connections at one access node
  std::uint64_t object_bytes_max = 5ull << 30;  ///< one PUT or part

  cache_table caches = default_caches();
  bool caches_shared = false;                 ///< by all services of a node: one cache of each type
  std::uint32_t cache_samples_a_second = 20;  ///< of a node, to measure staleness (X2); 0: none
  queue_settings queue;
  balance::settings balance;  ///< of connections (B13); live changes lie over it
  fault_settings faults;
  std::uint32_t hops_kept = 32'768;  ///< by each node, for `dunlin explain`; 0: none
  bool joins_by_seed = false;        ///< who has a certificate may join without being in the file
  region_settings among_regions;
  nfs_settings nfs;
  console_settings console;
  std::vector<oidc_provider> oidc;
  std::vector<class_settings> classes;
  std::uint64_t recode_per_second = 32U
                                    << 20U;  ///< bytes that an access node moves between classes
  std::optional<double> oversubscription;    ///< how far quotas may exceed the capacity
  std::vector<event_target> targets;
  std::vector<cache_feed> feeds;
  tenant_settings tenants;
  std::vector<tenant_endpoint> endpoints;
  section_values sections;
};

struct cluster {
  /// "http" or "https": how clients reach S3.
  std::string s3_scheme() const { return options.s3_certificate.empty() ? "http" : "https"; }

  std::string file;  ///< where it was read
  settings options;
  std::vector<node> nodes;  ///< in file order
  const node* find(const node_id& name) const;
  std::vector<node_id> nodes_with(role which) const;  ///< in file order
  bool gated() const;                                 ///< some node has a gate
  bool balanced() const;                              ///< some node is a balancer

  /// Seed placement, the same on every node: which nodes hold a partition (0 = root) or a replica
  /// set.
  std::vector<node_id> partition_nodes(partition_id id) const;
  std::vector<node_id> replica_set_nodes(std::uint32_t set) const;
};

/// One mistake of a file, with the mend.
struct mistake {
  std::string file;
  std::uint32_t line = 0;
  std::uint32_t column = 0;
  std::string text;  ///< "unknown role 'databse'"
  std::string mend;  ///< "did you mean 'database'?"
  std::string render()
      const;  ///< "laptop.toml:4:9: unknown role 'databse'; did you mean 'database'?"
};

/// Returns a line for each, for mistakes in values that the user has not written into a file.
std::string without_positions(const std::vector<mistake>& all);

struct outcome {
  std::optional<cluster> read;    ///< set if there is no mistake
  std::vector<mistake> mistakes;  ///< all of them, in file order
};

/// Of a file that has nothing but `regions = ["a.toml", …]`: these files, the home's first. None:
/// it is no such file.
std::optional<std::vector<std::string>> read_world_file(const std::string& path);

outcome read_file(const std::string& path);
outcome read_text(const std::string& text, const std::string& path);

}  // namespace dunlin::topology
