#include "actors/collector/second_opinion.hpp"

#include "messages/majority.hpp"
#include "messages/subject.hpp"
#include "runtime/client/cluster.hpp"

namespace dunlin::collector {
namespace {

/// A page may span partitions, and writes may have shifted it. So the listing is repeated from the
/// first row that is still open. If that row is missing from its own listing, its key is doubted.
template <class RowsOf>
coro::task<std::set<std::string>> doubted_in(jobs::context& work, v1::PartitionQuery question,
                                             const v1::QueryReply& listed,
                                             const std::set<std::string>& keys, RowsOf rows_of) {
  const auto& rows = rows_of(listed);
  std::vector open(rows.begin(), rows.end());
  std::erase_if(open, [&](const auto& row) { return !keys.contains(row.key()); });
  const auto to = cluster_io::to_bucket(std::string(subject_of(question).bucket_id));
  std::set<std::string> doubted;
  while (!open.empty()) {
    const auto first = open.front().key();
    question.set_from_key(first);
    auto asking = work.ask(to, majority::of_replicas(question));
    const auto all = co_await asking;
    if (!majority::confirms(all, [](const auto&) { return true; })) co_return keys;
    const majority::listed_rows votes(all, rows_of);
    std::erase_if(open, [&](const auto& row) { return votes.confirms(row); });
    if (std::erase_if(open, [&](const auto& row) { return row.key() == first; }) > 0)
      doubted.insert(first);
  }
  co_return doubted;
}

const auto& objects_of(const v1::QueryReply& page) { return page.objects(); }
const auto& uploads_of(const v1::QueryReply& page) { return page.uploads(); }

}  // namespace

coro::task<bool> confirm_bucket(jobs::context& work, v1::BucketRecord bucket) {
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(bucket.name());
  auto asking = work.ask(jobs::to_partition(0), majority::of_replicas(query));
  const auto all = co_await asking;
  // A listing corrects this time if the clocks have gone back.
  const auto contents_of = [](v1::BucketRecord one) {
    one.clear_deleting_ms();
    return one.SerializeAsString();
  };
  co_return majority::confirms(all, [&](const v1::QueryReply& one) {
    return !one.buckets().empty() && contents_of(one.buckets(0)) == contents_of(bucket);
  });
}

coro::task<std::set<std::string>> doubted_keys(jobs::context& work, v1::PartitionQuery question,
                                               const v1::QueryReply& listed,
                                               const std::set<std::string>& keys) {
  if (question.has_list_uploads())
    return doubted_in(work, std::move(question), listed, keys, &uploads_of);
  return doubted_in(work, std::move(question), listed, keys, &objects_of);
}

}  // namespace dunlin::collector
