/// LOCAL CLUSTER: the nodes of a cluster in this process, and their folder. Functions throw as
/// dunlin/cluster.hpp says.
#pragma once

#include "apps/assembly/cluster_files.hpp"
#include "apps/embedded/free_ports.hpp"
#include "apps/embedded/member.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::embedded {

struct local_shape {
  int nodes = 3;
  /// With quick elections, and one node more that only lets clients in.
  bool for_tests = false;

  /// Throws if there are too few or too many.
  void check() const;
  std::size_t ports() const;
  /// The text of its topology file.
  std::string text(const std::vector<std::uint16_t>& ports) const;
};

inline constexpr const char* door_node = "door";

/// What nodes say goes to FOLDER/log: stderr is the program's.
void log_into(const std::filesystem::path& folder);

/// Returns the last error of that log. Exceptions quote it, because a temporary folder ends with
/// its cluster.
std::string last_error_in(const std::filesystem::path& folder);

/// The cluster's folder; it goes with this object if it was made for it.
class home {
public:
  explicit home(const std::string& wish);
  home(const home&) = delete;
  home& operator=(const home&) = delete;
  ~home();
  const std::filesystem::path& path() const { return path_; }

private:
  std::filesystem::path path_;
  bool temporary_;
};

struct local_cluster {
  /// The nodes are started, not yet ready.
  local_cluster(const local_shape& shape, const std::string& folder_wish);

  const topology::node& node(int number) const {
    return of.nodes.at(static_cast<std::size_t>(number));
  }
  std::string endpoint(int number) const { return "http://" + node(number).s3->text(); }
  void start(int number);
  void stop(int number) { members.at(static_cast<std::size_t>(number)).reset(); }
  void wait_until_ready(int number) const;
  void wait_if_quorate() const;

  home folder;
  std::optional<free_ports> ports;
  topology::cluster of;
  assembly::credentials keys;
  std::vector<std::unique_ptr<member>> members;
};

}  // namespace dunlin::embedded
