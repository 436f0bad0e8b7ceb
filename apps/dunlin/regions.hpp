/// Commands about several clusters: a file may name the topology files of regions in place of
/// nodes.
#pragma once

#include "apps/dunlin/commands.hpp"
#include "runtime/topology/topology.hpp"

#include <vector>

namespace dunlin::commands {

/// `run` of each that the file names, or of the file itself; the worst exit code.
int for_each_region(const std::string& file, const std::function<int(const std::string&)>& run);
/// The first that it names, or itself.
std::string home_file(const std::string& file);
/// Empty, with the reason told: one has mistakes, or they cannot be one store.
std::vector<topology::cluster> load_regions(const std::vector<std::string>& files);
/// Starts those that do not run, and joins the others to the first where they have not yet.
int up_all_regions(const std::vector<std::string>& files, bool detach, bool no_restart, int wait_s);
/// Makes all regions know the cluster by these CAs. Returns why that has failed, or nothing.
std::string announce_authorities(const topology::cluster& of, const std::string& issuer,
                                 const std::string& other);

}  // namespace dunlin::commands
