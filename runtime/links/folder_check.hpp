/// FOLDER CHECK: what nodes tell each other about their folders (docs/decisions/0038). Links only
/// carry the greetings. Thread safe.
#pragma once

#include "messages/vocabulary.hpp"

#include <cstdint>
#include <string>

namespace dunlin::links {

class folder_check {
public:
  virtual ~folder_check() = default;

  /// Never empty.
  virtual std::string greeting_for(const node_id& peer) const = 0;
  /// Rises when peers should be greeted again. Never 0.
  virtual std::uint64_t revision() const = 0;
  /// Why there must be no link with this authenticated peer. Empty: there may be one.
  virtual std::string objection(const node_id& peer, const std::string& greeting) = 0;
  /// Takes the greeting of a peer that has accepted this node's own.
  virtual void remember(const node_id& peer, const std::string& greeting) = 0;
};

}  // namespace dunlin::links
