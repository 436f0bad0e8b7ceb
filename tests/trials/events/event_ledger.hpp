/// EVENT LEDGER: the consumer of all simulated targets. It compares events with writes.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

namespace dunlin::testkit {

std::string notification_rule(const std::string& target, const std::string& prefix = {},
                              const std::vector<std::string>& events = {"ObjectCreated:*",
                                                                        "ObjectRemoved:*"});
virtual_cluster::answer put_notifications(virtual_cluster& cluster, const std::string& bucket,
                                          const std::string& rules,
                                          std::vector<http::header> headers = {});
void enable_versioning(virtual_cluster& cluster, const std::string& bucket);

/// Compares the event rows of one replica with their index and their counts.
std::vector<std::string> check_event_rows(kv_store& state);

class event_ledger {
public:
  struct event {
    std::string path, name, sequencer, version, request, json;
  };

  explicit event_ledger(virtual_cluster& cluster);

  /// The writes of one path must not overlap. Each one that was acknowledged needs its event.
  void note_write(const std::string& path, const virtual_cluster::answer& said);
  /// Waits until no partition has an event left.
  void drain();
  /// Drains, and checks the noted writes. Each version of the bucket needs exactly one event.
  std::vector<std::string> finish(const std::string& versioned_bucket);

  std::vector<event> events;  ///< first deliveries
  std::vector<std::string> mistakes;
  std::map<std::string, std::uint64_t> dropped;  ///< by the id of the notice
  std::string lossy_prefix = "none";             ///< of the paths whose events may be dropped
  std::string refused_prefix = "none";
  std::function<void(const outlets::message&)> on_other;

private:
  bool take(const outlets::message& what);
  void check_writes();
  void check_versions(const std::string& bucket);

  virtual_cluster& cluster_;
  std::set<std::string> ids_;
  std::map<std::string, std::string> last_sequencers_;
  std::map<std::string, std::vector<std::string>> requests_;  ///< by path
};

}  // namespace dunlin::testkit
