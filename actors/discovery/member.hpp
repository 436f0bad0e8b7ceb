/// MEMBER: what discovery daemons know of one node, or of one instance of an application (D1).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace dunlin::discovery {

using time = std::chrono::milliseconds;  ///< since any fixed moment of the daemon's own clock

/// Of one version the later one wins. The numbers cross nodes.
enum class health : std::uint8_t { unheard, alive, suspected, failed, left };
/// Set by people, never by the detector.
enum class duty : std::uint8_t { in_service, draining, maintenance };

struct function {
  std::string group;
  std::string address;
  bool operator==(const function&) const = default;
};

struct member {
  std::string key;            ///< a node's name, or "group/id"
  std::uint64_t version = 0;  ///< a node's is raised by itself alone, which refutes all before
  health state = health::unheard;
  time since{};
  std::vector<std::string> accusers{};
  bool closed = false;  ///< an accuser has seen its connection closed: it is not just slow
  std::vector<function> functions{};
  std::string about{};   ///< of a node: what others need to link with it
  std::string keeper{};  ///< of a lease: the daemon that has taken its last renewal
  time lease{};
  discovery::duty duty = duty::in_service;
  std::uint64_t duty_version = 0;
  std::uint32_t release = 0;  ///< of a node that opens links on demand

  bool is_node() const { return key.find('/') == std::string::npos; }
  bool is_gone() const { return state >= health::failed; }
};

}  // namespace dunlin::discovery
