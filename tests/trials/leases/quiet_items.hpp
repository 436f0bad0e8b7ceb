/// QUIET ITEMS: objects and files that clients read often and change seldom, so that leaders lend
/// leases on them. Each item is a register, and its history must be linearizable.
#pragma once

#include "apps/testkit/verdicts/linearizable.hpp"
#include "tests/trials/files/file_model.hpp"
#include "tests/trials/files/virtual_mount.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::testkit {

/// NFS changes every kind except `object`.
enum class quiet_kind : std::uint8_t {
  object,      ///< S3 creates, overwrites and deletes a key in turn, and reads it.
  attributes,  ///< A file grows, and GETATTR reads its size.
  contents,    ///< A file is overwritten, and READ reads it under a read-only open.
  name,        ///< A link is made and removed in turn, and LOOKUP finds it.
  download,    ///< A file is overwritten, and S3 reads it.
  path,        ///< A directory is renamed away and back, and S3 reads a file two levels below it.
};

class quiet_items {
public:
  /// The clients use these access nodes. An item is named by the number that add_…() returns.
  quiet_items(virtual_cluster& cluster, std::vector<node_id> nodes);

  /// The key must be absent. `path` is "/bucket/key", and the bucket may hold files.
  std::size_t add_object(std::string path);
  /// Creates the item in the directory "quiet" of a file bucket, and waits in virtual time. All
  /// files must be in one bucket.
  std::size_t add_file(quiet_kind kind, const std::string& bucket);
  std::size_t size() const { return items_.size(); }
  const std::vector<node_id>& nodes() const { return nodes_; }

  /// Starts a read, unless several reads of the item are waiting at that node already.
  void read(std::size_t item, const node_id& through);
  void read_everywhere(std::size_t item);
  /// Starts a change, unless the last one is still open. Every node is read as soon as it ends.
  void change(std::size_t item, const node_id& through);
  bool is_changing(std::size_t item) const { return items_.at(item).is_changing; }
  /// Returns whether the last change was acknowledged or has become known.
  bool has_changed(std::size_t item) const;
  /// A client has learned of the last change by other means. All later reads must see it.
  void learn_of_change(std::size_t item);

  bool is_idle() const;
  /// Starts to close and unmount. No request may be open, and none may follow.
  void unmount();
  /// Returns the unexpected errors, and the histories that no order explains.
  std::vector<std::string> mistakes() const;

private:
  using value = std::optional<std::string>;

  struct item_state {
    quiet_kind kind = quiet_kind::object;
    std::string path;  ///< as S3 names it
    nfs::remote_file file{}, directory{};
    std::map<node_id, nfs::remote_file> opens{};
    std::map<node_id, int> open_reads{};
    std::vector<register_operation> history{};
    std::size_t changes = 0, last_change = 0;  ///< the latter is an index of `history`
    bool is_changing = false;
  };

  // These are in quiet_files.cpp.
  coro::task<void> mount(std::string bucket);
  coro::task<void> create_file(item_state& one);
  coro::task<value> read_file(item_state& one, node_id through);
  coro::task<void> change_file(item_state& one, node_id through, value next);
  coro::task<void> leave(node_id through);

  static value next_value(const item_state& one);
  register_operation::time stamp();
  void start(coro::task<void> work);
  coro::task<void> guarded(coro::task<void> work);
  coro::async<virtual_cluster::answer> s3(const node_id& through, const char* method,
                                          const std::string& path, const std::string& body = {});
  coro::task<void> run_read(item_state& one, node_id through);
  coro::task<void> run_change(std::size_t item, node_id through);

  virtual_cluster& cluster_;
  std::vector<node_id> nodes_;
  std::deque<item_state> items_;
  std::map<node_id, virtual_mount> mounts_;
  nfs::remote_file home_;
  register_operation::time last_stamp_{};
  std::vector<std::string> errors_;
  std::list<coro::task<void>> tasks_;
};

/// Returns a function that lets a task sleep in the cluster's virtual time.
pause_function pause_in(virtual_cluster& cluster);

}  // namespace dunlin::testkit
