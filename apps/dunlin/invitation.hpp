/// INVITATION: one secret file with all that a new machine needs to join a served cluster
/// (docs/decisions/0065). The functions throw std::runtime_error with a sentence for the user.
#pragma once

#include "apps/dunlin/served_folder.hpp"

namespace dunlin::commands {

struct invitation {
  membership cluster;                        ///< without a name
  std::map<std::string, std::string> files;  ///< by their path in the cluster's folder
};

/// Returns the file's text.
std::string invitation_to(const topology::cluster& of);

/// Returns nothing if there is no such file.
std::optional<invitation> read_invitation(const std::string& path);

/// Has the cluster admit the node, and waits while the cluster cannot do so. A node without a name
/// gets the first free one. A member that has the same name or address, and does not answer, is
/// taken to be this node before it lost its folder.
membership ask_to_join(const invitation& given, topology::node self);

/// Writes the cluster's secrets, and last a certificate for the node.
void keep_secrets(const invitation& given, const std::string& folder, const node_id& name);

}  // namespace dunlin::commands
