/// OWN CLUSTER: what is meant where no FILE is named: three nodes on this machine, whose file and
/// data lie in the user's state folder.
#pragma once

#include <optional>
#include <string>

namespace dunlin::commands {

/// $XDG_STATE_HOME/dunlin or ~/.local/state/dunlin.
std::string own_folder();

/// laptop.toml in it; there once `up` made it.
std::string own_cluster_file();

/// Writes it where it is missing; the reason if it cannot.
std::optional<std::string> make_own_cluster();

}  // namespace dunlin::commands
