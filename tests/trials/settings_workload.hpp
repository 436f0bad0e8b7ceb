/// SETTINGS WORKLOAD: an operator changes two settings through random nodes, and orders may
/// overlap. The topology file has one of the settings, and lacks the other.
///
/// A node has a change once a reply has called it current, once it has caught up after a start, and
/// soon after the faults. Restarts with an unchanged file undo nothing.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/cluster_settings/desk.hpp"

namespace dunlin::testkit {

/// The report has a refusal if the node is down or does not answer.
void give_settings_order(virtual_cluster& in, const node_id& through,
                         const cluster_settings::SettingsOrder& order,
                         const std::function<void(const cluster_settings::SettingsReport&)>& done);

/// Sets keys, and unsets those with an empty value. Waits in virtual time, and throws if the
/// cluster refuses.
cluster_settings::SettingsReport change_settings(virtual_cluster& in,
                                                 const std::map<std::string, std::string>& values);

class settings_workload {
public:
  explicit settings_workload(virtual_cluster& cluster);

  /// Checks the nodes, and sometimes begins a change. Lets no time pass.
  void work();
  /// Call it after the faults. Returns all mistakes.
  std::vector<std::string> finish();

private:
  using time = std::chrono::nanoseconds;
  struct write {
    time began{};
    time acknowledged = time::max();
    std::set<node_id> current{};  ///< as its reply has said
  };
  /// Its nth write sets it to the file's value plus n.
  struct counter {
    std::string key, unit;
    std::uint64_t (*read)(const topology::settings&);
    std::vector<write> writes{{time::min(), time::min()}};
  };
  struct life {
    std::uint64_t incarnation = 0;
    time knows_through{};  ///< it must have each change that was acknowledged by then
  };

  void change(counter& what);
  void acknowledge(write& done, const cluster_settings::SettingsReport& report);
  void look();
  void check(const node_id& name, const counter& what, time knows_through);

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::array<counter, 2> counters_;
  std::map<node_id, life> lives_;
  time looked_at_{};
  int open_orders_ = 0;
  std::string refusal_;  ///< of the last change
  std::set<std::string> mistakes_;
};

}  // namespace dunlin::testkit
