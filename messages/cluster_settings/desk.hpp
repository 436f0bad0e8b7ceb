/// The handles of a node's settings desk.
#pragma once

#include "messages/cluster_settings/cluster_settings.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::cluster_settings {

/// Shows and changes the settings of the whole cluster.
using desk_actor = caf::typed_actor<caf::replies_to<SettingsOrder>::with<SettingsReport>>;
/// Answers for its own node.
using peer_actor = caf::typed_actor<caf::replies_to<NodeQuery>::with<NodeSettings>>;

inline constexpr auto desk_role = "settings";
/// Names a `std::shared_ptr<const std::atomic<std::uint64_t>>` with the revision that is in force
/// on the node. It is 0 until the node has caught up.
inline constexpr auto revision_name = "settings revision";
/// Names a `std::function<bool()>` that tells whether the node's settings allow it to serve.
inline constexpr auto may_serve_name = "may serve";
/// Names a `std::shared_ptr<live<topology::key_values>>` with what `dunlin admin cache set` has
/// changed on the node.
inline constexpr auto cache_changes_name = "cache changes";

}  // namespace dunlin::cluster_settings
