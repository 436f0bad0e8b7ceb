#include "apps/importing/destination.hpp"

#include <algorithm>
#include <memory>

namespace dunlin::importing {

namespace {

constexpr int batches_max = 3;
constexpr std::size_t batch_bytes_max = 1U << 20U;
constexpr std::uint32_t listed_at_once = 1000;

}  // namespace

struct destination::waiting_command {
  v1::RoutedCommand command;
  std::optional<v1::CommandReply> reply{};
  std::exception_ptr failure{};
  bool is_sent = false;
  std::condition_variable wake{};
};

v1::PorterAnswer destination::call(const v1::PorterCall& what) {
  connections_.acquire();
  const std::shared_ptr<void> releases(nullptr, [this](void*) { connections_.release(); });
  return backup::insist(in, what);
}

v1::QueryReply destination::ask(const v1::Route& to, v1::PartitionQuery what) {
  connections_.acquire();
  const std::shared_ptr<void> releases(nullptr, [this](void*) { connections_.release(); });
  return backup::ask(in, to, std::move(what));
}

void destination::send_waiting(std::unique_lock<std::mutex>& held) {
  std::vector<waiting_command*> batch;
  v1::PorterCall wish;
  for (std::size_t bytes = 0; !waiting_.empty() && bytes < batch_bytes_max; waiting_.pop_front()) {
    auto* one = batch.emplace_back(waiting_.front());
    one->is_sent = true;
    bytes += one->command.ByteSizeLong();
    *wish.add_commands() = std::move(one->command);
  }
  ++batches_;
  held.unlock();
  v1::PorterAnswer answer;
  std::exception_ptr failure;
  try {
    answer = call(wish);
  } catch (...) {
    failure = std::current_exception();
  }
  held.lock();
  --batches_;
  for (int index = 0; auto* one : batch) {
    one->failure = failure;
    if (!failure) one->reply = std::move(*answer.mutable_commands(index++));
    one->wake.notify_one();
  }
}

v1::CommandReply destination::execute(const v1::Route& to, v1::Command what) {
  waiting_command own{backup::routed(to, std::move(what))};
  std::unique_lock held{guard_};
  waiting_.push_back(&own);
  while (!own.reply && !own.failure) {
    if (own.is_sent || batches_ == batches_max) {
      own.wake.wait(held);
      continue;
    }
    send_waiting(held);
  }
  // Each batch that ends wakes at least one of its senders, who passes the turn on.
  if (!waiting_.empty()) waiting_.front()->wake.notify_one();
  if (own.failure) std::rethrow_exception(own.failure);
  return std::move(*own.reply);
}

std::optional<v1::BucketRecord> destination::find_bucket(const std::string& name) {
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(name);
  const auto reply = ask(backup::to_partition(0), query);
  return reply.buckets().empty() ? std::nullopt : std::optional{reply.buckets(0)};
}

std::vector<v1::BucketRecord> destination::list_buckets() {
  std::vector<v1::BucketRecord> all;
  v1::PartitionQuery query;
  query.mutable_list_buckets()->set_items_max(listed_at_once);
  for (auto has_more = true; has_more;) {
    const auto page = ask(backup::to_partition(0), query);
    all.insert(all.end(), page.buckets().begin(), page.buckets().end());
    query.mutable_list_buckets()->set_after(page.next_after());
    has_more = page.truncated();
  }
  return all;
}

std::vector<version> destination::versions_of(const std::string& bucket_id,
                                              const std::string& key) {
  cluster_listing listing(*this, bucket_id, key);
  const auto* first = listing.peek();
  return first && first->key == key ? listing.take().all : std::vector<version>{};
}

v1::ObjectRecord destination::record_of(const std::string& bucket_id, const std::string& key,
                                        const version& which) {
  v1::PartitionQuery query;
  query.mutable_get_object()->set_bucket_id(bucket_id);
  query.mutable_get_object()->set_key(key);
  query.mutable_get_object()->mutable_version()->set_id(which.own_id);
  return ask(backup::to_bucket(bucket_id), query).object();
}

void destination::abort_import_uploads(const std::string& bucket_id) {
  v1::PartitionQuery query;
  auto& wish = *query.mutable_list_uploads();
  wish.set_bucket_id(bucket_id);
  wish.set_items_max(listed_at_once);
  for (auto has_more = true; has_more;) {
    const auto page = ask(backup::to_bucket(bucket_id), query);
    for (const auto& one : page.uploads()) {
      // The placeholders of replication have no owner.
      if (!one.record().placeholder() || one.record().owner().empty()) continue;
      v1::Command abort;
      abort.mutable_abort_upload()->set_bucket_id(bucket_id);
      abort.mutable_abort_upload()->set_key(one.key());
      abort.mutable_abort_upload()->set_upload_id(one.record().upload_id());
      execute(backup::to_bucket(bucket_id), std::move(abort));
    }
    wish.set_key_marker(page.next_after());
    wish.set_upload_id_marker(page.next_upload_id());
    has_more = page.truncated();
  }
}

cluster_listing::cluster_listing(destination& from, const std::string& bucket_id,
                                 const std::string& prefix)
    : from_{from}, has_more_{!bucket_id.empty()} {
  auto& wish = *query_.mutable_list_objects();
  wish.set_bucket_id(bucket_id);
  wish.set_prefix(prefix);
  wish.set_versions(true);
  wish.set_items_max(listed_at_once);
}

const key_versions* cluster_listing::peek() {
  // The last key may continue on the next page.
  while (has_more_ && keys_.size() < 2) {
    auto& wish = *query_.mutable_list_objects();
    const auto page = from_.ask(backup::to_bucket(wish.bucket_id()), query_);
    if (page.status() != status::OK)
      throw std::runtime_error{"cannot list the bucket: the cluster answers " +
                               status::Status_Name(page.status())};
    for (const auto& one : page.objects()) {
      if (keys_.empty() || keys_.back().key != one.key()) keys_.push_back({one.key()});
      keys_.back().all.push_back({one.foreign_version(), one.etag(), one.size(), one.modified_ms(),
                                  one.delete_marker(), one.version(),
                                  std::max(one.version(), one.place()), one.tick()});
      wish.set_after(one.key());
      wish.mutable_after_version()->set_id(one.version());
    }
    has_more_ = page.truncated();
  }
  return keys_.empty() ? nullptr : &keys_.front();
}

key_versions cluster_listing::take() {
  auto first = std::move(keys_.front());
  keys_.pop_front();
  return first;
}

}  // namespace dunlin::importing
