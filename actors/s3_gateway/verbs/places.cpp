// The directory for who goes straight to storage nodes, in its three tiers (O1,
// docs/decisions/0030): the regions, a bucket's partition and replica sets, an object's pages.
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/direct.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/cluster_map.hpp"
#include "messages/set_id.hpp"
#include "messages/small_body.hpp"
#include "runtime/crypto/hash.hpp"

namespace dunlin::s3 {

/// As long as replaced pages stay.
static constexpr std::int64_t read_ticket_life_ms = 10 * 60 * 1000;

task<void> get_world_map(context& c) {
  boost::json::array regions;
  if (c.regions)
    for (const auto& one : c.regions->world().regions())
      if (has_joined(&one))
        regions.push_back(boost::json::object{{"name", one.name()}, {"endpoint", one.endpoint()}});
  const auto& find_endpoints = c.world.options().endpoints;
  const auto endpoints = find_endpoints && !c.anonymous() && c.request().endpoint.empty()
                             ? find_endpoints()
                             : std::vector<std::string>{};
  return answer_json(c, {{"region", c.world.options().region},
                         {"endpoints", boost::json::array(endpoints.begin(), endpoints.end())},
                         {"regions", std::move(regions)}});
}

static boost::json::object describe_bucket(const context& c, const v1::ClusterMap& map) {
  boost::json::object out{{"id", crypto::hex(c.bucket.id())},
                          {"region", c.regions ? c.regions->self() : c.world.options().region},
                          {"epoch", map.epoch()}};
  if (const auto* first = maps::owner(map, spot::of(c.bucket.id())))
    out["partition"] = boost::json::object{
        {"id", first->id()},
        {"nodes", boost::json::array(first->nodes().begin(), first->nodes().end())}};
  auto& sets = out["sets"].emplace_object();
  for (const auto& set : map.replica_sets())
    if (classes::class_of(set.id()) == 0) sets[std::to_string(set.id())] = doors_of(c, set);
  return out;
}

task<void> get_bucket_place(context& c) {
  if (c.anonymous()) throw error("AccessDenied");
  std::vector<permission> wanted(1, permission_for("s3:GetBucketLocation", c.where));
  if (c.is_foreign()) co_await expect_rights(c, std::move(wanted));
  const auto map = co_await cluster_map(c);
  auto answering = answer_json(c, describe_bucket(c, map));
  co_await answering;
}

static boost::json::object describe_object(const context& c, const v1::ObjectRecord& record) {
  boost::json::object out{{"bucket_id", crypto::hex(c.bucket.id())},
                          {"tick", record.tick()},
                          {"size", record.size()},
                          {"etag", record.etag()},
                          {"modified_ms", record.modified_ms()}};
  const auto& direct = c.world.options().direct;
  const bool readable =
      !is_metered(c) &&
      std::ranges::none_of(record.layout().runs(), classes::class_of, &v1::PageRun::replica_set) &&
      !record.has_encryption() && !lacks_its_body(record) &&
      (record.has_body() || record.size() == 0 || (direct && !record.layout().runs().empty()));
  out["through"] = !readable;
  if (!readable) return out;
  if (record.layout().runs().empty()) out["bytes"] = crypto::base64(record.body().bytes());
  auto& runs = out["runs"].emplace_array();
  for (const auto& run : record.layout().runs()) {
    v1::PageGrant grant;
    *grant.mutable_run() = run;
    grant.set_until_ms(c.world.now_ms() + read_ticket_life_ms);
    runs.push_back(boost::json::object{{"set", run.replica_set()},
                                       {"length", run.length()},
                                       {"page_bytes", run.page_bytes()},
                                       {"pages", tickets::pages_of(run)},
                                       {"ticket", direct->seals.seal(grant)}});
  }
  return out;
}

// The leader is asked: the proxy's own time to live is all the staleness there is.
task<void> get_object_place(context& c) {
  const auto said = co_await resolve_object(c, true);
  auto answering = answer_json(c, describe_object(c, said.record->object()));
  co_await answering;
}

}  // namespace dunlin::s3
