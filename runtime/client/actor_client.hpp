/// ACTOR CLIENT: the cluster client of a coroutine that runs inside an actor. It bounds the total
/// wait, records each step for `explain`, and ends its reader and writer when it is destroyed.
#pragma once

#include "messages/kms/service.hpp"
#include "messages/lease_holder.hpp"
#include "messages/near_cache.hpp"
#include "messages/partition.hpp"
#include "messages/storage.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/client/patience.hpp"
#include "runtime/clock.hpp"
#include "runtime/map_board.hpp"
#include "runtime/observe/hop_log.hpp"

#include <caf/fwd.hpp>

#include <map>

namespace dunlin::cluster_io {

class lease_board;

using callback_sender = std::function<void(const node_id& to, const std::string& callback)>;

/// The clients of one service share this, on any thread. Calls to a null actor fail as unavailable.
struct setup {
  node_id node;
  partition_router_actor router;
  coordinator_actor coordinator;
  std::map<std::string, near_cache_actor, std::less<>> caches{};
  /// The caches of the node's other services, which must forget what this service changes.
  std::multimap<std::string, near_cache_actor, std::less<>> beside{};
  std::shared_ptr<hop_log> hops{};
  /// Returns a range if this node can read it at once, and otherwise null.
  std::function<buffer(const v1::Layout&, std::uint64_t offset, std::uint64_t length)> at_hand{};
  /// Is called whenever a partition had to be read (Q24).
  std::function<void(std::string_view type)> on_query{};
  std::chrono::milliseconds metadata_timeout{15'000};
  std::chrono::milliseconds cache_timeout{5'000};    ///< for what a near cache answers by itself
  std::chrono::milliseconds object_timeout{30'000};  ///< for one write or read of pages
  std::shared_ptr<random_source> random{};
  std::shared_ptr<const map_board> map{};
  std::shared_ptr<suspect_board> suspects{};
  std::shared_ptr<kms::keyring> keys{};
  kms::service_actor key_service{};
  callback_sender send_callback{};
  std::shared_ptr<lease_board> leases{};
  lease_check_actor lease_holder{};
};

class actor_client : public virtual cluster_client {
public:
  /// `turned` is called whenever the coroutine may have ended. The coroutine may own this client.
  actor_client(caf::scheduled_actor* self, std::shared_ptr<const setup> with, std::string trace_id,
               std::function<void()> turned, v1::ReadHint hint = {})
      : actor_(self),
        with_(std::move(with)),
        trace_id_(std::move(trace_id)),
        turned_(std::move(turned)) {
    read_hint = std::move(hint);
  }
  actor_client(const actor_client&) = delete;
  ~actor_client() override;

  answer<v1::CommandReply> execute(v1::Route to, v1::Command command) override;
  answer<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query) override;
  answer<cache_answer> look_up(std::string_view type, std::string key, bool confirmed) override;
  std::optional<cache_answer> leased(std::string_view type, std::string_view key) override;
  coro::async<bool> confirm(std::vector<leased_item> items) override;
  answer<std::uint64_t> begin_write(std::string_view type, std::string key) override;
  answer<void> end_write(std::string_view type, cache_written what) override;
  answer<void> open_write(v1::Item item) override;
  answer<void> write(buffer bytes) override;
  answer<v1::Layout> finish_write() override;
  answer<void> open_read(v1::Layout layout, std::uint64_t offset, std::uint64_t length) override;
  answer<buffer> next(std::size_t size) override;
  coro::task<result<byte_chain>> next_chain(std::size_t size) override;
  std::unique_ptr<cluster_client> another_reader() const override;
  void report_unreadable(const suspect& read) override {
    if (with_->suspects) with_->suspects->report(read);
  }
  void send_callback(const node_id& to, const std::string& callback) override {
    if (with_->send_callback) with_->send_callback(to, callback);
  }
  kms::keyring* keys() const override { return with_->keys.get(); }
  answer<kms::bucket_key> ask_key_service(const kms::bucket_key_call& wanted) override;
  std::string random_bytes(std::size_t size) override { return with_->random->bytes(size); }
  coro::async<bool> pause(std::chrono::milliseconds span) override;
  std::vector<std::string> cuts_of(const std::string& bucket_id) const override;

protected:
  /// A call without a name is not recorded.
  struct call_name {
    hop::kind is{};
    std::string_view what{};
  };
  hop hop_since(const call_name& name, std::chrono::nanoseconds began) const;

  /// Asks an actor, and turns its reply into the coroutine's value. It is defined in call.hpp.
  template <class Value, class Reply, class Handle, class Message, class Convert>
  answer<Value> call(Handle to, std::chrono::milliseconds timeout, Message message, Convert convert,
                     call_name name);

private:
  template <class Reply>
  void end_step(const call_name& name, std::chrono::nanoseconds began, const Reply& reply);
  answer<cache_answer> ask_cache(std::string_view type, std::string key, bool confirmed);
  near_cache_actor cache(std::string_view type) const;
  void count_query(std::string_view type) const;
  bool take_at_hand(const v1::Layout& layout, std::uint64_t offset, std::uint64_t length);
  buffer next_at_hand(std::size_t size);

  caf::scheduled_actor* actor_;
  std::shared_ptr<const setup> with_;
  std::string trace_id_;
  std::function<void()> turned_;
  object_writer_actor writer_;
  object_reader_actor reader_;
  buffer at_hand_;  ///< the rest of a range that needs no reader
  patience patience_;
};

}  // namespace dunlin::cluster_io
