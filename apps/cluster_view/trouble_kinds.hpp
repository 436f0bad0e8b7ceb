/// TROUBLE KINDS: the few categories into which all troubles fall. A kind labels the metrics, and
/// says whether a node with such a trouble still counts as a copy. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::commands {

struct trouble {
  std::string kind, text;
};

/// What the cluster cannot rely on while a trouble lasts.
enum class unreliable : std::uint8_t {
  nothing,
  metadata,  ///< the replicas on the node that reports it
  pages,     ///< likewise
  node,      ///< both
  any_node,  ///< it is unknown which node is affected, so none may be stopped
};

unreliable unreliable_by(std::string_view kind);

/// Takes the name under which a trouble was posted. An unknown name is of the kind "other".
std::string kind_of_notice(std::string_view name);

/// Releases before 18 give only the text. This recognizes those that matter to a rollout.
std::string kind_of_old_text(std::string_view text);

std::vector<std::string> all_trouble_kinds();

}  // namespace dunlin::commands
