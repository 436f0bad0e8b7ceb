/// CLUSTER CLIENT: partitions, near caches and pages, for a coroutine that serves one request. It
/// knows neither HTTP nor CAF. actor_client implements it by messages, and tests answer at once.
#pragma once

#include "messages/byte_chain.hpp"
#include "messages/cached_record.hpp"
#include "messages/dunlin/v1/partition.pb.h"
#include "messages/kms/calls.hpp"
#include "messages/vocabulary.hpp"
#include "runtime/client/suspects.hpp"
#include "runtime/task.hpp"

#include <chrono>
#include <memory>
#include <vector>

namespace dunlin::kms {
struct keyring;
}

namespace dunlin::cluster_io {

template <class T>
using answer = coro::async<result<T>>;

class cluster_client {
public:
  virtual ~cluster_client() = default;

  /// These two go through the router, which finds the leader and runs a command exactly once.
  virtual answer<v1::CommandReply> execute(v1::Route to, v1::Command command) = 0;
  virtual answer<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query) = 0;

  /// Reads an item of a type in messages/cache_types.hpp. With `confirmed` the answer is
  /// current, because the leader has been asked or has lent a lease.
  virtual answer<cache_answer> look_up(std::string_view type, std::string key, bool confirmed) = 0;
  /// Returns the item if this node has a lease on it. It sends no message, so an answer that is not
  /// `confirmed` may be outdated, and must pass confirm() before anything is derived from it.
  virtual std::optional<cache_answer> leased(std::string_view /*type*/, std::string_view /*key*/) {
    return std::nullopt;
  }
  /// Returns whether all these items have stayed the same from their reads until this call.
  virtual coro::async<bool> confirm(std::vector<leased_item> /*items*/) {
    return coro::ready(false);
  }
  /// Takes a ticket before a command that changes the item. end_write() must always follow.
  virtual answer<std::uint64_t> begin_write(std::string_view type, std::string key) = 0;
  virtual answer<void> end_write(std::string_view type, cache_written what) = 0;

  /// These write the pages of one item. A second open_write() abandons the first.
  virtual answer<void> open_write(v1::Item item) = 0;
  virtual answer<void> write(buffer bytes) = 0;
  virtual answer<v1::Layout> finish_write() = 0;

  /// These read one range, which an empty buffer ends. A second open_read() abandons the first.
  virtual answer<void> open_read(v1::Layout layout, std::uint64_t offset, std::uint64_t length) = 0;
  virtual answer<buffer> next(std::size_t size) = 0;
  /// As next(), but fragments are not copied into one buffer.
  virtual coro::task<result<byte_chain>> next_chain(std::size_t size) {
    auto reading = next(size);
    const auto bytes = co_await reading;
    if (!bytes) co_return bytes.error();
    co_return byte_chain(*bytes);
  }
  /// Returns a client whose reads run beside this one's, or null if all reads must take turns.
  virtual std::unique_ptr<cluster_client> another_reader() const { return nullptr; }
  /// Has the object checked, and put on the list of lost objects if it is lost.
  virtual void report_unreadable(const suspect& /*read*/) {}

  /// Gives an encoded files::Callback to the NFS gateway of a node. It may be lost.
  virtual void send_callback(const node_id& /*to*/, const std::string& /*callback*/) {}

  /// These two serve runtime/kms/data_keys.hpp. A client without keys returns null.
  virtual kms::keyring* keys() const { return nullptr; }
  virtual answer<kms::bucket_key> ask_key_service(const kms::bucket_key_call&) {
    return coro::ready(result<kms::bucket_key>(ec::unavailable));
  }

  virtual std::string random_bytes(std::size_t size) = 0;
  virtual coro::async<bool> pause(std::chrono::milliseconds) { return coro::ready(true); }
  /// Returns the keys at which further partitions begin within the bucket. They may be outdated.
  virtual std::vector<std::string> cuts_of(const std::string& /*bucket_id*/) const { return {}; }

  /// Describes the next open_read() if its layout is a part of a file, or if no client waits.
  v1::ReadHint read_hint;
  /// Applies to every later open_write().
  v1::Placement placement;
  /// Accompanies every later command.
  std::optional<v1::Cause> cause;
};

inline v1::Route to_root() {
  v1::Route route;
  route.set_partition(0);
  return route;
}

inline v1::Route to_bucket(const std::string& bucket_id) {
  v1::Route route;
  route.set_bucket_id(bucket_id);
  return route;
}

}  // namespace dunlin::cluster_io
