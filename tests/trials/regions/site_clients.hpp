/// SITE CLIENTS: the writers of a region trial. They note what was acknowledged, and when.
#pragma once

#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/regions/standby_world.hpp"

#include <deque>

namespace dunlin::testkit {

/// Each path is written only once, so its body follows from its name.
std::string body_of_path(const std::string& path);

class site_clients {
public:
  explicit site_clients(standby_world& world) : world_(world), random_(world.seed() + 5) {}

  /// The clients use the buckets "plain", "kept" and "tree" through the nodes of these regions.
  void begin(const std::vector<std::string>& regions);
  /// Adds NFS clients of the first region, which rename and write in "tree".
  void mount();
  void hurry(std::chrono::milliseconds span) { hurried_until_ = world_.time().now() + span; }
  void stop() { is_stopping_ = true; }
  bool finished() const;

  /// By path: when its PUT was acknowledged, or 0 if the outcome is unknown.
  std::map<std::string, std::int64_t> written;
  /// These keys of "kept" get a new version before they lose an old one.
  static constexpr std::array rotated_keys{"a", "z"};

private:
  coro::async<virtual_cluster::answer> send(const std::string& method, const std::string& path,
                                            const std::string& query, const std::string& body);
  coro::async<bool> rest();
  coro::task<void> write_new_keys(std::string bucket);
  coro::task<bool> upload_in_one_part(const std::string& path);
  coro::task<void> rotate(std::string key);
  coro::task<void> shuffle_files(nfs::client& client);

  standby_world& world_;
  std::mt19937_64 random_;
  std::vector<node_id> doors_;
  std::chrono::nanoseconds hurried_until_{};
  bool is_stopping_ = false;
  std::deque<virtual_mount> mounts_;
  std::vector<coro::task<void>> tasks_;
};

}  // namespace dunlin::testkit
