/// VERSION WORKLOAD: writers that race over a few keys of a bucket with versions, locks and
/// lifecycle rules, and a ledger of what they were told (docs/decisions/0021).
///
/// A version that was acknowledged keeps its bytes until somebody deletes it by its id, a locked
/// one even then; one whose deletion was acknowledged stays gone. Some are encrypted, some have
/// checksums, some come in chunks or forms.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace dunlin::testkit {

class version_workload {
public:
  explicit version_workload(virtual_cluster& cluster);

  /// Makes the bucket: call when the cluster is whole.
  void begin();
  bool finished() const { return open_ == 0; }
  void stop() { stopped_ = true; }

  /// When the cluster is whole again. Waits so long for what is to expire, unless that is zero;
  /// then takes the rules away and compares everything.
  void read_all(std::chrono::seconds time_to_expire);
  const std::vector<std::string>& mistakes() const { return mistakes_; }
  /// Versions and markers that were acknowledged.
  std::size_t versions() const { return ledger_.size(); }

private:
  using answer = virtual_cluster::answer;
  enum class fate : std::uint8_t { there, in_doubt, gone };
  struct version {
    std::string path, id;
    std::string body;  ///< empty: a delete marker
    bool locked = false;
    fate is = fate::there;
  };

  void go_on();
  void act();
  void send(const std::string& method, const std::string& path, const std::string& query,
            const std::string& body, std::vector<http::header> headers,
            std::function<void(const answer&)> judge);
  void put();
  void hide();
  void restore(const version& old);
  void rename(const version& old);
  void remove(version& one);
  void tag(const version& one);
  void read(const version& one);
  void note(version made, const answer& seen, int status);
  void judge_read(const version& one, fate before, const answer& seen, int found);
  void compare_listing();
  void await_expiry(std::chrono::seconds most);
  void wrong(const version& one, const std::string& what, const answer& seen);

  std::string any_path();
  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }
  answer call(const std::string& method, const std::string& path, const std::string& query,
              const std::string& body = {}, std::vector<http::header> headers = {});

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::map<std::string, version> ledger_;  ///< by id and path
  std::uint64_t written_ = 0;
  int open_ = 0;
  bool stopped_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
