#include "runtime/jobs/stored_buckets.hpp"

#include "messages/replication/rules.hpp"
#include "runtime/jobs/metadata.hpp"

namespace dunlin::jobs {

static v1::BucketRecord with_storage_settings(v1::BucketRecord bucket) {
  const auto is_foreign = [](const v1::BucketSetting& one) {
    return one.kind() != v1::BucketSetting::PROTECTION && one.kind() != v1::BucketSetting::QUOTA &&
           one.kind() != v1::BucketSetting::PINNED;
  };
  auto& settings = *bucket.mutable_settings();
  settings.erase(std::remove_if(settings.begin(), settings.end(), is_foreign), settings.end());
  bucket.clear_policy();
  return bucket;
}

static task<replication::RootReply> ask_about_pairs(context& in,
                                                    const replication::RootQuery& query) {
  auto asking = in.ask(to_partition(0), replication::root_protocol.query("", "", query));
  const auto said = co_await asking;
  replication::RootReply reply;
  reply.ParseFromString(said.payload());
  co_return reply;
}

static task<void> add_standbys(context& in, std::vector<stored_bucket>& all) {
  replication::RootQuery listing, one;
  listing.set_list_after("");
  for (auto more = true; more; more = !listing.list_after().empty()) {
    const auto page = co_await ask_about_pairs(in, listing);
    for (const auto& pair : page.pairs()) {
      if (replication::is_owner(pair.stage())) continue;
      one.set_settings(pair.bucket_id());
      const auto saved = co_await ask_about_pairs(in, one);
      if (saved.has_settings())
        all.push_back({with_storage_settings(saved.settings().bucket()), true});
    }
    listing.set_list_after(page.next_after());
  }
}

task<std::vector<stored_bucket>> list_stored_buckets(context& in) {
  std::vector<stored_bucket> all;
  for (bucket_pages pages(in); pages.has_more();) {
    auto page = co_await pages.next();
    for (auto& one : page)
      if (one.state() != v1::BucketRecord::ELSEWHERE)
        all.push_back({with_storage_settings(std::move(one))});
  }
  co_await add_standbys(in, all);
  co_return all;
}

}  // namespace dunlin::jobs
