/// LOCAL FILES: the real gateway and partition machines in one thread, without Raft or a network.
/// Every answer is there at once. It has the file bucket "home", which is open to loopback.
#pragma once

#include "actors/nfs_gateway/gateway.hpp"
#include "actors/partition/machine/partition_machine.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/nfs/client.hpp"
#include "runtime/storage/memory_store.hpp"

namespace dunlin::testkit {

/// Runs a task that never has to wait.
template <class T>
T at_once(coro::task<T> work) {
  work.start();
  DUNLIN_ASSERT(work.done());
  return work.take();
}

template <class T>
coro::task<files::Error> status_of(coro::task<T> work) {
  try {
    co_await work;
    co_return files::OK;
  } catch (const files::refusal& why) {
    co_return why.code;
  }
}

class local_files final : public cluster_io::cluster_client {
public:
  template <class T>
  using answer = cluster_io::answer<T>;

  local_files();

  void set_export(const files::FileSettings& settings);
  /// The client's calls go through the gateway that `node` names at that time.
  nfs::client new_client(const std::string& name, std::uint64_t boot = 1);
  std::string serve(const std::string& record);
  nfs::gateway& gateway();
  v1::CommandReply apply(const v1::Route& to, const v1::Command& command);

  answer<v1::CommandReply> execute(v1::Route to, v1::Command command) override;
  answer<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query) override;
  answer<cache_answer> look_up(std::string_view type, std::string key, bool confirmed) override;
  answer<std::uint64_t> begin_write(std::string_view type, std::string key) override;
  answer<void> end_write(std::string_view type, cache_written what) override;
  answer<void> open_write(v1::Item item) override;
  answer<void> write(buffer bytes) override;
  answer<v1::Layout> finish_write() override;
  answer<void> open_read(v1::Layout layout, std::uint64_t offset, std::uint64_t length) override;
  answer<buffer> next(std::size_t size) override;
  std::string random_bytes(std::size_t size) override { return random_->bytes(size); }

  std::size_t written_segments() const { return pages_.size(); }

  const std::string bucket_id = "0123456789abcdef";
  memory_store root_rows, bucket_rows;
  std::shared_ptr<metrics> counts = std::make_shared<metrics>();
  node_id node = "a1";
  std::string peer = "127.0.0.1:700", last_call;
  std::chrono::milliseconds now{1};
  bool has_leaders = true;
  /// Runs once, before the next command is applied.
  std::function<void()> before_command;
  std::uint64_t commands = 0;

private:
  partition_machine& machine_for(const v1::Route& to);

  partition_machine root_{root_rows, 0, 0, 0}, bucket_{bucket_rows, 1, 0, UINT64_MAX};
  std::shared_ptr<random_source> random_ = std::make_shared<crypto::seeded_random>(1);
  std::map<node_id, nfs::gateway> gateways_;
  std::map<std::string, std::string> pages_;
  std::string written_;
  std::string_view unread_;
};

}  // namespace dunlin::testkit
