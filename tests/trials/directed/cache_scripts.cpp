#include "tests/trials/directed/scripts.hpp"
#include "tests/trials/directed/steps.hpp"

#include <memory>
#include <optional>

namespace dunlin::testkit::directed {

using namespace std::chrono_literals;

namespace {

/// Creates a user who has no policy.
credentials invite_guest(virtual_cluster& cluster) {
  credentials guest{"KEYOFGUEST", "secret-of-guest", cluster.root().region};
  v1::Command user;
  user.mutable_create_user()->set_name("guest");
  v1::Command key;
  key.mutable_create_access_key()->set_user("guest");
  key.mutable_create_access_key()->set_access_key(guest.access_key);
  key.mutable_create_access_key()->set_secret(guest.secret);
  for (const auto& command : {user, key})
    require(execute(cluster, 0, command).status() == v1::CommandReply::OK, "create a user");
  return guest;
}

int status_of_get(virtual_cluster& cluster, const credentials& who, const std::string& path) {
  const auto status = std::make_shared<std::optional<int>>();
  cluster.send_as(who, "a2", "GET", path, "", "",
                  [status](const auto& heard) { *status = heard.status; });
  cluster.time().run_until([&] { return status->has_value(); }, 30s);
  return status->value_or(0);
}

}  // namespace

void change_unheard_after_split(virtual_cluster& cluster, findings& found) {
  put(cluster, "a1", "/work/z", "old");
  cluster.time().run_for(1s);
  require(cluster.call("a2", "GET", "/work/z").body == "old", "fill a cache");
  split_bucket(cluster);
  cluster.network().cut_both(cluster.leader_of(2), "q1");
  put(cluster, "a1", "/work/z", "new");
  cluster.time().run_for(5s);
  if (cluster.call("a2", "GET", "/work/z").body == "old")
    found.add("staleness", "a2 serves an object that was replaced 5 s ago; the bound is 2 s");
}

void change_during_fetch(virtual_cluster& cluster, findings& found) {
  put(cluster, "a1", "/work/z", "old");
  require(cluster.call("a2", "GET", "/work/other").status == 404, "cache its bucket");
  cluster.time().run_for(1s);
  cluster.network().cut(cluster.leader_of(1), "a2");
  cluster.send("a2", "GET", "/work/z", "", "", [](const auto&) {});
  cluster.time().run_for(20ms);
  put(cluster, "a1", "/work/z", "new");
  cluster.time().run_for(100ms);
  cluster.network().heal_all();
  cluster.time().run_for(5s);
  if (cluster.call("a2", "GET", "/work/z").body == "old")
    found.add("caches", "a2 has stored an object that was replaced while it fetched it");
}

void grant_unheard(virtual_cluster& cluster, findings& found) {
  const auto guest = invite_guest(cluster);
  const auto made =
      cluster.call("a1", "PUT", "/open", "", "", {{"x-amz-object-ownership", "ObjectWriter"}});
  require(made.status == 200, "create a bucket with ACLs");
  put(cluster, "a1", "/open/page", "text");
  cluster.time().run_for(1s);
  require(status_of_get(cluster, guest, "/open/page") == 403, "cache a private object");
  cluster.network().cut("q1", "a2");
  const auto granted =
      cluster.call("a1", "PUT", "/open/page", "acl=", "", {{"x-amz-acl", "authenticated-read"}});
  require(granted.status == 200, "change an ACL");
  if (status_of_get(cluster, guest, "/open/page") != 200)
    found.add("access", "a2 refuses a read that an acknowledged ACL allows");
}

}  // namespace dunlin::testkit::directed
