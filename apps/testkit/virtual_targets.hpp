/// VIRTUAL TARGETS: the webhooks and brokers of a simulated world. They answer to any name.
#pragma once

#include "runtime/outlets/outlet.hpp"
#include "runtime/simulation/event_loop.hpp"

#include <random>

namespace dunlin::testkit {

class virtual_targets {
public:
  enum class fault : std::uint8_t {
    none,
    slow,           ///< messages take up to two seconds, and overtake each other
    flaky,          ///< every second message fails
    loses_answers,  ///< the target takes every message, but its sender never learns that
    hangs,
    dead,
  };

  virtual_targets(simulation::event_loop& events, std::uint64_t seed)
      : events_(events), random_(seed) {}

  /// Returns the port of one life of a node. What it has sent may arrive after its end.
  std::shared_ptr<outlets::port> open_port();

  std::map<std::string, fault> faults;          ///< by target
  std::map<std::string, std::string> warnings;  ///< by target; each delivery reports it
  /// Sees each message that arrives, and returns false to refuse it.
  std::function<bool(const std::string& target, const outlets::message&)> consumer;

private:
  class node_port;

  outlets::outcome arrive(const std::string& target, const outlets::message& what, fault under);

  simulation::event_loop& events_;
  std::mt19937_64 random_;
  std::vector<std::weak_ptr<node_port>> ports_;
};

}  // namespace dunlin::testkit
