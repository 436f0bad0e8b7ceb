/// FILE MODEL: one NFS client makes random changes below a directory, and must get the answers of
/// a POSIX tree in memory. A wrong answer throws std::runtime_error.
#pragma once

#include "tests/trials/files/local_files.hpp"
#include "tests/trials/files/plain_text.hpp"

#include <random>

namespace dunlin::testkit {

using pause_function = std::function<coro::async<bool>(std::chrono::milliseconds)>;

void expect_of_files(bool condition, const std::string& otherwise);

/// These two repeat the call while the disks are full or the only good copy is out of reach.
coro::task<void> write_patiently(nfs::client& by, nfs::remote_file file, std::uint64_t offset,
                                 std::string bytes, const pause_function& pause);
coro::task<std::string> read_patiently(nfs::client& by, nfs::remote_file file, std::uint64_t offset,
                                       const pause_function& pause);

class file_model {
public:
  struct node {
    nfs::remote_file remote;
    bool is_directory = false;
    std::map<std::string, std::shared_ptr<node>> children;
    /// Some files are written only around the border of their first two cells.
    std::uint64_t start = 0;
    std::string bytes;  ///< from `start` on
  };

  file_model(nfs::client& by, const nfs::remote_file& directory, std::uint64_t seed,
             pause_function pause);

  coro::task<void> step();
  coro::task<void> check_all();
  /// Returns everything by its path. The paths of directories end with a slash, but the root's is
  /// empty.
  std::map<std::string, std::shared_ptr<node>> paths() const;

private:
  struct place {
    std::shared_ptr<node> parent, child;
    std::string name, path;
  };

  place draw_place();
  coro::task<void> make_directory(const place& at);
  coro::task<void> change_file(const place& at);
  coro::task<void> write(node& file, std::size_t length_max);
  coro::task<void> remove(const place& at);
  coro::task<void> link(const place& from, const place& to);
  coro::task<void> rename(const place& from, const place& to);
  coro::task<void> check(const node& one, const std::string& path);

  nfs::client& client_;
  std::mt19937_64 random_;
  pause_function pause_;
  std::shared_ptr<node> root_ = std::make_shared<node>();
};

}  // namespace dunlin::testkit
