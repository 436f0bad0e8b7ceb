/// The calls that all tasks of a class manager share. They fail by throwing `declined`.
#pragma once

#include <fmt/ranges.h>

#include "actors/class_manager/class_manager.hpp"
#include "messages/classes/policy.hpp"
#include "messages/classes/protocol.hpp"
#include "runtime/jobs/context.hpp"

namespace dunlin::classes {

using coro::task;
using manager_shell = manager_actor::extend<caf::reacts_to<errand_turn>>;

struct declined {
  std::string why;
  bool for_now = false;
};

template <class T>
task<T> granted(cluster_io::answer<T> call, const char* doing) {
  auto done = co_await call;
  if (!done) throw declined{fmt::format("{}: {}", doing, to_string(done.error())), true};
  if constexpr (!std::is_void_v<T>) co_return std::move(*done);
}

class office {
public:
  office(manager_shell::pointer self, manager_options given)
      : options(std::move(given)), work(self), self_(self) {}

  cluster_io::actor_client new_client();
  /// Returns whether this node is the one that looks after a bucket or a partition just now.
  bool is_in_charge(const std::string& of) const;

  task<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query);
  /// Returns the status if the command was judged.
  task<v1::CommandReply::Status> execute(v1::Route to, v1::Command command);
  task<v1::ClusterMap> read_map();
  task<std::optional<v1::BucketRecord>> find_bucket(const std::string& name);
  task<v1::BucketRecord> served_bucket(const std::string& name);
  /// Returns those of this region, with only the settings that concern classes.
  task<std::vector<v1::BucketRecord>> list_buckets();
  /// Returns the external pages of the open uploads, which a walk passes over.
  task<v1::Layout> runs_of_uploads(const std::string& bucket_id);
  task<v1::LayoutReport> tell_steward(const v1::LayoutOrder& order);
  task<buffer> call_store(const store_call& call);

  /// Each returns one page, and moves its cursor on. That is empty after the last page.
  task<PageReply> walk(const std::string& bucket_id, std::optional<WalkCursor>& cursor);
  task<PageReply> list_reservations(partition_id partition, std::optional<std::string>& cursor);
  task<v1::QueryReply> list_garbage(partition_id partition, std::optional<std::uint64_t>& cursor);

  const manager_options options;
  jobs::context work;

private:
  manager_shell::pointer self_;
};

v1::Route to_partition(partition_id id);

}  // namespace dunlin::classes
