#include "tests/trials/ticket_workload.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/http/stream_relay.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/simulation/sim_stream.hpp"
#include "runtime/tickets/tickets.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin::testkit {

namespace {

/// More than any seed keeps in a record, less than its smallest page.
constexpr std::size_t ticketed_bytes = 17'000;
/// Long enough for a token to arrive or to end between two steps.
constexpr std::uint64_t ticket_pause_ms_max = 800;
constexpr std::chrono::seconds door_patience{5};

std::string text_at(const boost::json::value& in, const char* name) {
  return std::string(in.at(name).as_string());
}

}  // namespace

ticket_workload::ticket_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() + 3434) {}

void ticket_workload::begin() {
  if (cluster_.call(cluster_.access_nodes().front(), "PUT", "/tickets").status != 200) {
    mistakes_.emplace_back("the bucket could not be made");
    return;
  }
  auto& streams = cluster_.network().streams();
  doors_ = http::make_relay(streams.port("host"), streams.executor("host"), 64);
  busy_ = true;
  next_object();
}

void ticket_workload::later(std::function<void()> what) {
  cluster_.time().events().after(std::chrono::milliseconds(random_() % ticket_pause_ms_max),
                                 std::move(what));
}

// ---- one object ----

void ticket_workload::next_object() {
  later([this] {
    if (!stopped_) return plan();
    doors_->stop();
    doors_.reset();
    busy_ = false;
  });
}

void ticket_workload::plan() {
  const auto path = fmt::format("/tickets/{}", objects_.size());
  objects_.push_back({path, fmt::format("{:.<{}}", path, ticketed_bytes)});
  ask_gateway("POST", path, fmt::format("dunlin-plan=&size={}", ticketed_bytes), "",
              [this](const boost::json::value& plan) {
                if (plan.at("through").as_bool()) return next_object();
                write_page(plan, 0, {});
              });
}

void ticket_workload::write_page(const boost::json::value& plan, std::size_t place,
                                 boost::json::object receipts) {
  const auto& doors = plan.at("nodes").as_array();
  if (place == doors.size()) return commit(plan, receipts);
  ask_door(doors[place], text_at(plan, "ticket"), objects_.back().bytes,
           [this, plan, place, receipts](const http::whole_answer& heard) mutable {
             if (heard.head.status == 200)
               receipts[text_at(plan.at("nodes").at(place), "node")] = heard.body;
             write_page(plan, place + 1, receipts);
           });
}

// Also with too few receipts: to count them is the gateway's duty.
void ticket_workload::commit(const boost::json::value& plan, const boost::json::object& receipts) {
  const boost::json::object wish{{"ticket", plan.at("ticket")},
                                 {"md5", crypto::hex(crypto::md5::of(objects_.back().bytes))},
                                 {"pages", boost::json::array(1, receipts)}};
  const auto too_few = receipts.size() < plan.at("quorum").to_number<std::size_t>();
  ask_gateway("POST", objects_.back().path, "dunlin-commit=", boost::json::serialize(wish),
              [this, too_few](const auto&) {
                DUNLIN_REACHED("trial.written_by_ticket");
                objects_.back().committed = true;
                if (too_few)
                  mistakes_.push_back(objects_.back().path + " is committed without a quorum");
                ask_gateway("GET", objects_.back().path, "dunlin-place=", "",
                            [this](const auto& place) { read_page(place); });
              });
}

void ticket_workload::read_page(const boost::json::value& place) {
  const auto& run = place.at("runs").at(0);
  ask_gateway(
      "GET", "/tickets", "dunlin-place=", "", [this, run](const boost::json::value& bucket) {
        const auto& doors = bucket.at("sets").at(boost::json::serialize(run.at("set"))).as_array();
        if (doors.empty()) return next_object();
        ask_door(doors[random_() % doors.size()], text_at(run, "ticket"), "",
                 [this](const http::whole_answer& heard) {
                   if (heard.head.status == 200 && heard.body != objects_.back().bytes)
                     mistakes_.push_back(objects_.back().path + " has other bytes at a node");
                   next_object();
                 });
      });
}

// ---- requests ----

void ticket_workload::ask_gateway(const std::string& method, const std::string& path,
                                  const std::string& query, const std::string& body,
                                  const on_document& then) {
  cluster_.send(cluster_.any_access_node(random_), method, path, query, body,
                [this, then](const virtual_cluster::answer& heard) {
                  if (heard.status != 200) return next_object();
                  later([then, said = boost::json::parse(heard.body)] { then(said); });
                });
}

void ticket_workload::ask_door(const boost::json::value& door, const std::string& ticket,
                               const std::string& body, const on_page& then) {
  const node_id name = text_at(door, "node");
  const auto at = topology::parse_url(text_at(door, "url"))->at;
  const auto judged = [this, name, ticket, then,
                       tokens = cluster_.tokens(name)](const result<http::whole_answer>& came) {
    const auto heard = came ? *came : http::whole_answer{{0}};
    // Tokens never come back: equal ones have counted all the while.
    if (tokens == cluster_.tokens(name)) judge_door(name, tokens, ticket, heard.head.status);
    cluster_.time().events().after({}, [then, heard] { then(heard); });
  };
  http::call_through(*doors_, {{{at.host, at.port}}},
                     {body.empty() ? "GET" : "PUT",
                      "/v1/pages/0",
                      {{"Host", name}, {std::string(tickets::ticket_header), ticket}}},
                     body, door_patience, judged);
}

// ---- verdicts ----

void ticket_workload::judge_door(const node_id& name, const std::vector<std::string>& tokens,
                                 const std::string& ticket, int status) {
  cluster_.tell(
      fmt::format("{} answers a ticket for {} with {}", name, objects_.back().path, status));
  const auto sealed_by = std::ranges::find_if(tokens, [&](const std::string& token) {
    return tickets::sealer{token}.open(ticket, 0).has_value();
  });
  if (sealed_by == tokens.end()) {
    if (status == 403) DUNLIN_REACHED("trial.ticket_of_unknown_token_refused");
    if (status == 200) mistakes_.push_back(name + " takes a ticket of a token that does not count");
  } else if (status == 403) {
    mistakes_.push_back(fmt::format("{} refuses a ticket of {}, which counts", name, *sealed_by));
  } else if (status == 200 && sealed_by != tokens.begin()) {
    DUNLIN_REACHED("trial.ticket_of_former_token_taken");
  }
}

void ticket_workload::read_all() {
  for (const auto& one : objects_) {
    const auto heard = cluster_.call(cluster_.any_access_node(random_), "GET", one.path);
    if (heard.status == 200 ? heard.body == one.bytes : heard.status == 404 && !one.committed)
      continue;
    mistakes_.push_back(fmt::format("{}, whose commit was {}acknowledged, answers {} with {} bytes",
                                    one.path, one.committed ? "" : "not ", heard.status,
                                    heard.body.size()));
  }
}

}  // namespace dunlin::testkit
