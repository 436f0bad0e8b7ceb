#include "actors/s3_gateway/s3_request.hpp"

#include "actors/s3_gateway/audit/recording.hpp"
#include "actors/s3_gateway/request_services.hpp"
#include "runtime/observe/log.hpp"

#include <utility>

namespace dunlin {

namespace {

using gateway_parts = std::shared_ptr<const s3_gateway_parts>;
using gateway_options = std::shared_ptr<const s3_gateway_options>;

using client_setup = std::shared_ptr<const cluster_io::setup>;

/// A full node refuses at once, and then leaves the connection alone for so long.
constexpr std::chrono::milliseconds overload_pause{250};

client_setup setup_of(const s3_gateway_options& options, const s3_gateway_parts& parts) {
  cluster_io::setup made{options.protocol.host_id,
                         parts.router,
                         parts.coordinator,
                         parts.caches,
                         parts.beside,
                         parts.hops,
                         parts.at_hand};
  made.random = parts.random;
  made.map = parts.map;
  made.leases = parts.leases;
  made.lease_holder = parts.lease_holder;
  made.suspects = parts.suspects;
  made.send_callback = parts.send_callback;
  made.keys = parts.keys;
  made.key_service = parts.key_service;
  if (parts.numbers)
    made.on_query = [numbers = parts.numbers](std::string_view type) {
      numbers
          ->counter("dunlin_s3_database_queries_total",
                    "Reads of partitions that S3 requests needed", {{"type", std::string(type)}})
          .add();
    };
  return std::make_shared<const cluster_io::setup>(std::move(made));
}

/// Members are destroyed bottom up: the coroutine before the services it refers to.
struct s3_request_state {
  std::unique_ptr<request_services> world;
  gateway_parts parts;
  s3::task<s3::outcome> running;
  static inline const char* name = "s3_request";
};

using self_pointer = s3_request_actor::stateful_pointer<s3_request_state>;

void count(const s3_request_state& state, int status, const s3::outcome& out) {
  if (!state.parts->numbers) return;
  auto& numbers = *state.parts->numbers;
  const auto begin = "dunlin_" + state.parts->name;
  numbers
      .counter(begin + "_requests_total", "Requests answered, by class of status",
               {{"status", std::to_string(status / 100) + "xx"}})
      .add();
  if (!out.code.empty())
    numbers.counter(begin + "_errors_total", "Requests that failed, by code.", {{"code", out.code}})
        .add();
  if (const auto bytes = state.world->received_bytes())
    numbers.counter(begin + "_received_bytes_total", "Bytes of request bodies.")
        .add(static_cast<double>(bytes));
  if (const auto bytes = state.world->sent_bytes())
    numbers.counter(begin + "_sent_bytes_total", "Bytes of response bodies.")
        .add(static_cast<double>(bytes));
  if (const auto took = state.world->answered_after())
    numbers
        .timing(begin + "_answer_seconds",
                "From a request's head to its answer's, with the upload if it has one.",
                {{"operation", std::string(out.what->name)}})
        .observe(*took);
}

void count_for_bucket(const s3_request_state& state, int status, const s3::outcome& out) {
  if (!state.parts->traffic || out.bucket.empty()) return;
  auto met = status >= 400 ? bucket_traffic::fault::client : bucket_traffic::fault::none;
  if (out.is_server_error) met = bucket_traffic::fault::server;
  if (out.cut && !out.is_server_error) met = bucket_traffic::fault::none;  // the client has left
  state.parts->traffic->add(out.bucket, bucket_traffic::protocol::s3, met,
                            state.world->received_bytes(), state.world->sent_bytes());
}

request_watch::traffic traffic_of(const http::request& request) {
  return request.method == "GET" || request.method == "HEAD" ? request_watch::traffic::s3_reads
                                                             : request_watch::traffic::s3_writes;
}

void report(const s3_request_state& state, const s3::outcome& out) {
  const auto& request = state.world->request();
  const int status = out.status ? out.status : state.world->status();
  count(state, status, out);
  count_for_bucket(state, status, out);
  if (out.usage) state.world->record(*out.usage, out.cut);
  if (out.goal && state.parts->goals)
    state.parts->goals->note(*out.goal, state.world->response_time(), status >= 500);
  state.world->add_own_hop(out.what->name, status, out.code);
  // Misses and failed conditions are ordinary answers; other refusals deserve a line (checklist).
  const bool ordinary = status == 301 || status == 404 || status == 412 || status == 416;
  if (const auto& requests = state.parts->requests; requests && out.is_server_error)
    requests->failed(traffic_of(request), out.code, request.id);
  else if (requests && !out.cut && (status < 400 || ordinary))
    requests->succeeded(traffic_of(request));
  if (out.code.empty()) return;
  const auto severity = ordinary                         ? log::level::debug
                        : status >= 500 && status != 501 ? log::level::warn
                                                         : log::level::info;
  log::write(severity, state.parts->name + "_request.refused",
             {{"trace", request.id},
              {"method", request.method},
              {"status", status},
              {"code", out.code},
              {"cause", out.cause},
              {"cut", out.cut},
              {"peer", request.peer}});
}

/// After every turn of the coroutine.
void end_if_done(self_pointer self) {
  auto& state = self->state;
  if (!state.running.done()) return;
  report(state, state.running.take());
  self->quit();
}

s3_request_actor::behavior_type s3_request(self_pointer self, http::exchange_ptr exchange,
                                           gateway_options options, gateway_parts parts,
                                           client_setup with) {
  auto& state = self->state;
  state.parts = parts;
  state.world = std::make_unique<request_services>(
      self, [self] { end_if_done(self); }, std::move(exchange), std::move(options),
      std::move(parts), std::move(with));
  state.running = state.parts->handle(*state.world);
  state.running.start();
  end_if_done(self);
  return {
      [self](body_arrived& arrived) {
        self->state.world->on_body(std::move(arrived));
        end_if_done(self);
      },
      [self](const bytes_left& left) {
        self->state.world->on_left(left);
        end_if_done(self);
      },
      [self](const errand_turn& turn) {
        turn.go_on();
        end_if_done(self);
      },
      [self](const http::relayed& outcome) {
        self->state.world->on_relayed(outcome);
        end_if_done(self);
      },
  };
}

}  // namespace

request_starter s3_request_starter(s3_gateway_options options, s3_gateway_parts parts) {
  auto shared_options = std::make_shared<const s3_gateway_options>(std::move(options));
  auto shared_parts = std::make_shared<const s3_gateway_parts>(std::move(parts));
  return [shared_options, shared_parts, with = setup_of(*shared_options, *shared_parts)](
             caf::local_actor& parent, http::exchange_ptr exchange) {
    auto started =
        parent.spawn(s3_request, std::move(exchange), shared_options, shared_parts, with);
    return caf::actor_cast<caf::actor>(started);
  };
}

void refuse_s3_request(const http::exchange_ptr& exchange) {
  auto refusal = s3::slow_down(exchange->request());
  refusal.head.pause_after = overload_pause;
  // The exchange lives until its answer has left.
  exchange->respond(std::move(refusal.head), std::move(refusal.body),
                    [exchange](const result<void>&) {});
}

http::acceptor recording_refusal(std::shared_ptr<audit::sink> sink,
                                 std::shared_ptr<request_watch> requests) {
  return
      [sink = std::move(sink), requests = std::move(requests)](const http::exchange_ptr& exchange) {
        if (requests)
          requests->failed(traffic_of(exchange->request()),
                           "SlowDown, because s3.requests_max is reached");
        if (sink) s3::record_overload(*sink, exchange->request());
        refuse_s3_request(exchange);
      };
}

}  // namespace dunlin
