#include "apps/assembly/node_inspection.hpp"

#include "actors/admission/connection/connection_table.hpp"
#include "actors/inspector/inspector.hpp"
#include "apps/assembly/actor_states.hpp"
#include "apps/assembly/node_faults.hpp"
#include "apps/assembly/node_figures.hpp"
#include "messages/services.hpp"
#include "runtime/jobs/registry.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin::assembly {

namespace {

using inspection::message_table;
using inspection::named;
using inspection::named_actor;
using inspection::question;

constexpr std::string_view connections = "connection";

named_actor named_manager(const node_context& of, const inspected_roles& roles) {
  auto made = named(roles.manager, "GetNodeStatus");
  auto messages = std::make_shared<message_table>(*made.messages);
  messages->emplace("GetJobs", [states = of.job_states](const question& it) {
    const auto report = states->report();
    it.done(&report);
  });
  messages->emplace("GetMetrics",
                    [counts = of.ports.counts, sampler = roles.caches.sampler](const question& it) {
                      ask_figures(
                          it.self, *counts, caf::actor_cast<node_manager_actor>(it.to), sampler,
                          [counts, done = it.done](const admin_api::CoherenceStatus& status) {
                            v1::Metrics answer;
                            answer.set_text(counts->text() + to_metrics(status));
                            done(&answer);
                          },
                          it.failed);
                    });
  made.messages = std::move(messages);
  return made;
}

/// A role that peers know, with the question that only its own node asks.
template <class Role, class Status, class Shell>
named_actor named_with_status(const Shell& shell, const std::string& status) {
  auto made = named(Status(shell), status);
  auto messages = std::make_shared<message_table>(
      *inspection::detail::table_of<Role>(typename Role::signatures{}));
  messages->insert(made.messages->begin(), made.messages->end());
  made.messages = std::move(messages);
  return made;
}

inspection::directory::entries typed_actors(const node_context& of, const inspected_roles& roles) {
  inspection::directory::entries all;
  all["manager"] = named_manager(of, roles);
  all["router"] = named(roles.router, "GetMap");
  if (roles.queue)
    all["queue"] =
        named_with_status<message_queue_actor, queue_status_actor>(roles.queue, "GetQueueStatus");
  if (roles.caches.subscriber)
    all["cache_update"] = named_with_status<cache_subscriber_actor, subscriber_status_actor>(
        roles.caches.subscriber, "GetSubscriberStatus");
  for (const auto& [service, caches] : roles.caches.services)
    for (const auto& [type, cache] : caches)
      all[fmt::format("cache/{}/{}", services::name_of(service), type)] =
          named(cache_status_actor(cache), "GetCacheStatus");
  all["discovery"] = named(roles.discovery, "GetMembers");
  if (roles.storage) all["storage"] = named(roles.storage, "GetStorageStatus");
  if (roles.balance.admission)
    all["admission"] = named(admission_actor(roles.balance.admission), "GetAdmissionStatus");
  if (roles.balance.balancer)
    all["balancer"] = named(balancer_actor(roles.balance.balancer), "GetBalancerStatus");
  return all;
}

/// The rest by what the node calls them; those of one kind are counted.
void add_untyped(inspection::directory::entries& all, const kept_actors& kept,
                 const metrics& counts) {
  std::set<caf::actor_id> have_names;
  for (const auto& [name, one] : all)
    have_names.insert(one.address.id());
  std::map<std::string, std::vector<caf::actor_addr>> kinds;
  for (auto [kind, actor] : kept) {
    std::replace(kind.begin(), kind.end(), ' ', '_');
    if (!have_names.contains(actor.id())) kinds[kind].push_back(actor.address());
  }
  for (const auto& [kind, actors] : kinds)
    for (std::size_t i = 0; i < actors.size(); ++i)
      all[actors.size() == 1 ? kind : fmt::format("{}/{}", kind, i + 1)] =
          with_state(kind, actors[i], counts);
}

}  // namespace

void name_replica(inspection::directory& in, partition_id partition,
                  const partition_actor& replica) {
  in.add(fmt::format("partition/{}", partition), named(replica, "GetReplicaStatus"));
}

void name_office(inspection::directory& in, partition_id partition,
                 const leader_status_actor& leader, const announcer_status_actor& announcer) {
  in.add(fmt::format("leader/{}", partition), named(leader, "GetLeaderStatus"));
  if (announcer)
    in.add(fmt::format("announcer/{}", partition), named(announcer, "GetAnnouncerStatus"));
}

void show_request(inspection::directory& to, const connection_table& open, const leg_table* legs,
                  const http::request& what) {
  if (!to.watches_some(connections)) return;
  for (const auto& leg : open.open(legs)) {
    if (leg.client != what.peer) continue;
    v1::ActorEvent event;
    event.set_name(leg.name);
    event.set_what(what.method);
    event.set_from(leg.client);
    event.set_trace_id(what.id);
    to.heard(std::move(event));
  }
}

inspector_actor start_inspector(const node_context& of, const inspected_roles& roles) {
  auto all = typed_actors(of, roles);
  add_untyped(all, roles.kept, *of.ports.counts);
  for (auto& [name, one] : all)
    of.actors->add(name, std::move(one));
  for (const auto& [id, one] : roles.database.replicas->all())
    name_replica(*of.actors, id, one.replica);
  of.actors->set_passing([table = of.connections, book = of.ports.book] {
    inspection::directory::entries open;
    for (const auto& one : table->open(book.get()))
      open[one.name] = named(one.actor, "GetConnectionStatus");
    return open;
  });
  return spawn_inspector(of.system,
                         {of.self.name, of.actors, of.hops, make_fault_imposer(of, roles)});
}

}  // namespace dunlin::assembly
