#include "apps/admin/handlers.hpp"

#include "runtime/topology/values.hpp"

#include <algorithm>

namespace dunlin::assembly {

namespace {

constexpr std::string_view groups_path = "/v1/groups";

template <class Question>
void ask_daemon(caf::actor_system& system, const discovery_actor& daemon, const Question& question,
                const http::exchange_ptr& exchange, const std::string& if_invalid = {}) {
  const auto failed = [exchange, if_invalid](const caf::error& why) {
    const auto code = code_of(why);
    if (code == ec::invalid_argument) return refuse(exchange, 400, if_invalid);
    if (code == ec::not_found) return refuse(exchange, 404, "no such member");
    if (code == ec::overloaded)
      return refuse(exchange, 503, "4096 instances are registered already");
    refuse(exchange, 503, dunlin::render(why));
  };
  system.spawn([=](caf::event_based_actor* self) {
    self->request(daemon, admin_answer_timeout, question)
        .then([exchange](const v1::Members& all) { respond_message(exchange, all); }, failed);
  });
}

/// Those of nodes are not for applications to join.
bool is_own_group(std::string_view name) {
  return name == "node" || std::ranges::any_of(topology::all_roles,
                                               [&](auto role) { return to_string(role) == name; });
}

bool is_plain_name(std::string_view text) {
  return !text.empty() && text.size() <= 100 && std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("-_.:").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

void register_instance(caf::actor_system& system, const discovery_actor& daemon,
                       const http::exchange_ptr& exchange, v1::RegisterInstance wish,
                       const std::string& body) {
  const auto request = from_json<admin_api::Registration>(body);
  if (request) wish.set_address(request->address());
  const auto lease = request ? topology::parse_duration(request->has_ttl() ? request->ttl() : "10s")
                             : std::nullopt;
  wish.set_ttl_ms(lease ? static_cast<std::uint64_t>(lease->count()) : 0);
  ask_daemon(system, daemon, wish, exchange,
             R"(send {"address": at most 256 bytes, "ttl": "1s" to "24h"})");
}

void order_envoy(const admin_call& call, const v1::RegionOrder& order) {
  if (!call.options.envoy)
    return refuse(call.exchange, 409,
                  "no node has a gate: add gate = \"HOST:PORT\" to the access nodes, and start all "
                  "nodes again");
  relay_order<v1::RegionReport>(call, call.options.envoy, order);
}

}  // namespace

void serve_groups(const admin_call& call) {
  const auto& daemon = call.options.discovery;
  const auto& exchange = call.exchange;
  if (!daemon) return refuse(exchange, 404, "no such path");
  std::string_view path = call.path;
  path.remove_prefix(std::min(path.size(), groups_path.size() + 1));
  const auto slash = std::min(path.find('/'), path.size());
  const std::string group{path.substr(0, slash)}, id{path.substr(std::min(slash + 1, path.size()))};
  const auto& method = exchange->request().method;
  if (method == "GET" && id.empty()) {
    v1::GetMembers wish;
    wish.set_group(group);
    return ask_daemon(call.system, daemon, wish, exchange);
  }
  if (method != "PUT" && method != "DELETE")
    return refuse(exchange, 405, "GET a group; PUT or DELETE /v1/groups/GROUP/ID");
  if (!is_plain_name(group) || !is_plain_name(id))
    return refuse(exchange, 400, "group and id have 1 to 100 letters, digits and - _ . :");
  if (is_own_group(group))
    return refuse(exchange, 409, "the group '" + group + "' is the cluster's own");
  if (method == "DELETE") {
    v1::DeregisterInstance wish;
    wish.set_group(group);
    wish.set_id(id);
    return ask_daemon(call.system, daemon, wish, exchange);
  }
  v1::RegisterInstance wish;
  wish.set_group(group);
  wish.set_id(id);
  read_body(exchange, [&system = call.system, daemon, exchange, wish](const std::string& body) {
    register_instance(system, daemon, exchange, wish, body);
  });
}

void serve_duty(const admin_call& call) {
  v1::SetDuty wish;
  read_object(parse_json(call.body), wish);
  ask_daemon(call.system, call.options.discovery, wish, call.exchange,
             R"(send {"member": NAME, "duty": "in_service", "draining" or "maintenance"})");
}

void serve_region(const admin_call& call) {
  v1::RegionOrder order;
  read_object(
      parse_json(call.exchange->request().method == "GET" ? R"({"action": "list"})" : call.body),
      order);
  order_envoy(call, order);
}

void probe_region(const admin_call& call) {
  const auto name = std::string_view(call.path).substr(call.path.rfind('/') + 1);
  if (!is_plain_name(name)) return refuse(call.exchange, 400, "append the name of a region");
  v1::RegionOrder order;
  order.set_action("probe");
  order.set_region(std::string(name));
  order_envoy(call, order);
}

void ask_doubts(caf::actor_system& system, const discovery_actor& daemon,
                std::function<void(std::vector<admin_api::Doubt>)> done) {
  if (!daemon) return done({});
  system.spawn([daemon, done](caf::event_based_actor* self) {
    v1::GetMembers wish;
    wish.set_group("node");
    self->request(daemon, admin_answer_timeout, wish)
        .then(
            [done](const v1::Members& said) {
              std::vector<admin_api::Doubt> all;
              for (const auto& one : said.instances())
                if ((one.state() != "ok" && one.state() != "new") || one.duty() != "in_service") {
                  auto& doubt = all.emplace_back();
                  doubt.set_node(one.id());
                  doubt.set_state(one.state());
                  doubt.set_since_ms(one.since_ms());
                  doubt.set_duty(one.duty());
                  *doubt.mutable_accusers() = one.accusers();
                }
              done(std::move(all));
            },
            [done](const caf::error&) { done({}); });
  });
}

}  // namespace dunlin::assembly
