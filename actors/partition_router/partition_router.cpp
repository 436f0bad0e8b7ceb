#include "actors/partition_router/partition_router.hpp"

#include "actors/partition_router/piece_walk.hpp"
#include "actors/partition_router/replica_answers.hpp"
#include "actors/partition_router/secret_gate.hpp"
#include "messages/cache_types.hpp"
#include "messages/cluster_map.hpp"
#include "messages/envelope.hpp"
#include "messages/error.hpp"
#include "messages/subject.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"

#include <caf/actor_cast.hpp>

namespace dunlin {

namespace {

using core = partition_router_core;
using self_pointer = partition_router_shell::stateful_pointer<partition_router_state>;
using state_type = partition_router_state;

core::time now(self_pointer self) {
  return std::chrono::duration_cast<core::time>(self->clock().now().time_since_epoch());
}

core::verdict judge(const v1::CommandReply& reply, bool to_a_blank) {
  switch (reply.status()) {
    case v1::CommandReply::INVALID:
      return to_a_blank ? core::verdict::stamp_spent : core::verdict::done;
    case v1::CommandReply::WRONG_PARTITION: return core::verdict::wrong_partition;
    case v1::CommandReply::UNKNOWN_CLIENT: return core::verdict::unknown_client;
    case v1::CommandReply::TOO_MANY_OPEN: return core::verdict::too_many_open;
    case v1::CommandReply::HELD: return core::verdict::held;
    default: return core::verdict::done;
  }
}

core::verdict judge(const v1::QueryReply& reply) {
  return reply.status() == v1::CommandReply::WRONG_PARTITION ? core::verdict::wrong_partition
                                                             : core::verdict::done;
}

std::vector<partition_place> places(const v1::ClusterMap& map) {
  std::vector<partition_place> all;
  for (const auto& one : maps::all_partitions(map))
    if (one.id() != 0 || !maps::is_as_founded(map))
      all.push_back({one.id(), one.first_hash(), one.last_hash(), maps::holders(one), one.from()});
  return all;
}

/// The hop of one attempt; none for what no request has asked.
class attempt_hop {
public:
  attempt_hop() = default;
  attempt_hop(self_pointer self, const core::send& out, const std::string& trace_id) {
    if (!self->state.options.hops || trace_id.empty()) return;
    begun_ = hop{.key = request_key(trace_id),
                 .is = hop::kind::attempt,
                 .instance = out.partition,
                 .peer = out.node,
                 .began = hop_time(self)};
  }

  void end(self_pointer self, ec error = {}, std::string detail = {}) const {
    if (!begun_) return;
    auto done = *begun_;
    done.error = error;
    done.detail = std::move(detail);
    done.ended = hop_time(self);
    self->state.options.hops->add(std::move(done));
  }

private:
  std::optional<hop> begun_;
};

/// How errors of any attempt come back.
auto error_handler(self_pointer self, const core::send& out, const attempt_hop& step = {}) {
  return [self, step, task = out.task, attempt = out.attempt](const caf::error& error) {
    const auto code = error ? code_of(error) : ec::unavailable;
    step.end(self, code, detail_of(error));
    perform_all(self, self->state.core->on_error(now(self), task, attempt, code, detail_of(error)));
  };
}

void send_command(self_pointer self, const partition_actor& to, const core::send& out,
                  v1::PartitionCommand command) {
  command.set_partition(out.partition);
  auto& client = *command.mutable_command()->mutable_client();
  client.set_node(self->state.options.self);
  client.set_incarnation(self->state.options.incarnation);
  client.set_sequence(out.client->sequence);
  client.set_lowest_unanswered(out.client->lowest_unanswered);
  const attempt_hop step{self, out, command.command().trace_id()};
  ask(
      self, to, out.timeout, std::move(command),
      [self, step, task = out.task, attempt = out.attempt,
       blank = out.blank](const v1::CommandReply& reply) {
        step.end(self);
        const auto found = self->state.tasks.find(task);
        if (found != self->state.tasks.end())
          std::get<state_type::command_task>(found->second).reply = reply;
        perform_all(self,
                    self->state.core->on_reply(now(self), task, attempt, judge(reply, blank)));
      },
      error_handler(self, out, step));
}

v1::QueryReply with_whole_map(self_pointer self, const map_copy::base& offered,
                              v1::QueryReply reply) {
  if (reply.has_cluster_map()) self->state.figures->whole_maps.add();
  self->state.fetched.complete(offered, reply);
  return reply;
}

void send_query(self_pointer self, const partition_actor& to, const core::send& out,
                v1::PartitionQuery query) {
  query.set_partition(out.partition);
  if (query.has_list_objects() || query.has_list_uploads()) query.set_goes_on(true);
  query.clear_asker();
  if (const auto& own_term = self->state.options.own_term)
    if (auto own = own_term(out.partition)) *query.mutable_asker() = std::move(*own);
  const attempt_hop step{self, out, query.trace_id()};
  const auto offered = self->state.fetched.offer(query);
  ask(
      self, to, out.timeout, std::move(query),
      [self, step, offered, task = out.task, attempt = out.attempt](const v1::QueryReply& reply) {
        step.end(self);
        const auto found = self->state.tasks.find(task);
        if (found != self->state.tasks.end())
          std::get<state_type::query_task>(found->second).reply =
              with_whole_map(self, offered, reply);
        perform_all(self, self->state.core->on_reply(now(self), task, attempt, judge(reply)));
      },
      error_handler(self, out, step));
}

void take_map(self_pointer self, const core::send& out, const v1::ClusterMap& map) {
  perform_all(self,
              self->state.core->on_map(now(self), out.task, out.attempt, map.epoch(), places(map)));
}

void fetch_map(self_pointer self, const partition_actor& to, const core::send& out,
               std::uint64_t ordinal) {
  v1::PartitionQuery query;
  query.set_partition(out.partition);
  query.mutable_get_cluster_map();
  const auto offered = self->state.fetched.offer(query);
  ask(
      self, to, out.timeout, std::move(query),
      [self, out, ordinal, offered](const v1::QueryReply& said) {
        auto& state = self->state;
        const auto reply = with_whole_map(self, offered, said);
        if (!reply.has_cluster_map())
          return perform_all(
              self, state.core->on_reply(now(self), out.task, out.attempt, core::verdict::no_map));
        const auto& map = reply.cluster_map();
        if (!state.map || map.epoch() >= state.map_epoch) {
          state.map = caf::make_message(map);
          state.map_epoch = map.epoch();
          state.map_ordinal = ordinal;
        }
        take_map(self, out, map);
      },
      error_handler(self, out));
}

/// How many maps were announced; 0: none.
std::uint64_t map_ordinal(const v1::QueryReply& news) {
  for (const auto& one : news.announced())
    if (one.type() == cached::cluster_map) return one.ordinal();
  return 0;
}

/// A map may be large, and while a partition has no leader all routers ask again and again: it is
/// sent only if there is a newer one than the copy.
void send_map_query(self_pointer self, const partition_actor& to, const core::send& out) {
  v1::PartitionQuery query;
  query.set_partition(out.partition);
  query.mutable_get_news();
  ask(
      self, to, out.timeout, std::move(query),
      [self, to, out](const v1::QueryReply& news) {
        const auto& state = self->state;
        const auto newest = map_ordinal(news);
        if (newest == 0 || newest != state.map_ordinal) return fetch_map(self, to, out, newest);
        take_map(self, out, state.map->get_as<v1::ClusterMap>(0));
      },
      error_handler(self, out));
}

// ---- effects ----

void perform(self_pointer self, const core::send& out) {
  auto& state = self->state;
  state.figures->attempts.add();
  if (out.attempt > 1) state.figures->retries.add();
  const auto to = state.options.find(out.node, out.partition);
  if (!to)
    return perform_all(self, state.core->on_error(now(self), out.task, out.attempt, ec::unavailable,
                                                  "no such peer"));
  switch (out.what) {
    case core::kind::command:
      if (out.blank) return send_command(self, to, out, {});
      return send_command(self, to, out,
                          std::get<state_type::command_task>(state.tasks.at(out.task)).command);
    case core::kind::open_client: {
      v1::PartitionCommand opening;
      opening.mutable_command()->mutable_open_client();
      return send_command(self, to, out, std::move(opening));
    }
    case core::kind::query:
      return send_query(self, to, out,
                        std::get<state_type::query_task>(state.tasks.at(out.task)).query);
    case core::kind::fetch_map: return send_map_query(self, to, out);
    case core::kind::get_map: return;  // answered from the copy, never sent
  }
}

/// Every upload asks: all of them are given the one copy.
void deliver_map(self_pointer self, caf::response_promise& promise) {
  auto& state = self->state;
  if (!state.map) state.map = caf::make_message(v1::ClusterMap{});
  promise.deliver(*state.map);
}

/// Each step of a walk is a wish like any other, within the time of the whole.
template <class Reply, class Routed>
coro::async<result<Reply>> take_step(self_pointer self, Routed wish, std::string_view bucket_id,
                                     core::time until) {
  const auto left = until - now(self);
  if (left <= core::time::zero()) return coro::ready<result<Reply>>(ec::timed_out);
  wish.mutable_route()->set_bucket_id(std::string{bucket_id});
  wish.mutable_route()->set_one_piece(true);
  wish.set_timeout_ms(static_cast<std::uint32_t>(left.count()));
  return self->state.walks->request<Reply>(partition_router_actor{self},
                                           left + self->state.options.times.attempt_timeout, wish);
}

piece_line line_of(self_pointer self, core::time until, const std::string& trace_id) {
  return {[=](v1::Command command) {
            v1::RoutedCommand wish;
            command.set_trace_id(trace_id);
            *wish.mutable_command() = command;
            return take_step<v1::CommandReply>(self, wish, subject_of(command).bucket_id, until);
          },
          [=](const v1::PartitionQuery& query) {
            v1::RoutedQuery wish;
            *wish.mutable_query() = query;
            return take_step<v1::QueryReply>(self, wish, subject_of(query).bucket_id, until);
          }};
}

template <class Reply>
coro::task<void> deliver_when_walked(coro::task<result<Reply>> walking,
                                     caf::typed_response_promise<Reply> promise) {
  auto reply = co_await walking;
  if (reply)
    promise.deliver(std::move(*reply));
  else
    promise.deliver(make_error(reply.error(), "a piece of its bucket"));
}

template <class Task, class Request>
void deliver_reply(self_pointer self, Task& task, const Request& request) {
  if (!task.walks_until || !needs_walk(request, task.reply)) {
    task.promise.deliver(std::move(task.reply));
    return;
  }
  auto line = line_of(self, *task.walks_until, request.trace_id());
  self->state.walks->start(
      deliver_when_walked(walk(std::move(line), request, std::move(task.reply)), task.promise));
}

const v1::Command& reunited(v1::PartitionCommand& sent) {
  sent.mutable_command()->set_allocated_cause(sent.release_cause());
  return sent.command();
}

void perform(self_pointer self, const core::deliver& out) {
  auto task = self->state.tasks.extract(out.task);
  if (auto* command = std::get_if<state_type::command_task>(&task.mapped()))
    deliver_reply(self, *command, reunited(command->command));
  else if (auto* query = std::get_if<state_type::query_task>(&task.mapped()))
    deliver_reply(self, *query, query->query);
  else
    deliver_map(self, std::get<state_type::map_task>(task.mapped()).promise);
}

void perform(self_pointer self, const core::fail& out) {
  auto& figures = *self->state.figures;
  figures.failures.add();
  if (out.reason == ec::timed_out || out.reason == ec::unknown_outcome)
    figures.unknown_outcomes.add();
  log::debug("partition_router.failed",
             {{"reason", to_string(out.reason)}, {"detail", out.detail}});
  auto task = self->state.tasks.extract(out.task);
  std::visit([&](auto& one) { one.promise.deliver(make_error(out.reason, out.detail)); },
             task.mapped());
}

void arm(self_pointer self) {
  self->state.timer.arm(self, now(self), self->state.core->next_wake());
}

bool has_body(const v1::PartitionQuery&) { return false; }
bool has_body(const v1::PartitionCommand& sent) { return body_bytes_in(sent.command()) > 0; }

template <class Task, class Routed, class Promise, class Body>
Promise take_wish(self_pointer self, core::kind what, const Routed& wish, subject about,
                  Promise promise, Body&& body) {
  auto& state = self->state;
  const auto& route = wish.route();
  if (route.to_case() == v1::Route::TO_NOT_SET)
    return promise.deliver(make_error(ec::invalid_argument, "no route"));
  const auto timeout =
      wish.timeout_ms() > 0 ? core::time{wish.timeout_ms()} : state.options.times.timeout;
  core::route to = core::to_partition{route.partition()};
  state_type::walk_end walks_until;
  if (route.has_bucket_id()) to = spot::of(route.bucket_id(), about.key);
  if (route.has_bucket_id() && !route.one_piece()) walks_until = now(self) + timeout;
  const auto id = ++state.last_task;
  const auto is_large = has_body(body);
  state.tasks.emplace(id, Task{promise, std::forward<Body>(body), {}, walks_until});
  perform_all(self, state.core->on_wish(now(self), id, what, std::move(to), timeout, is_large));
  return promise;
}

using command_promise = caf::typed_response_promise<v1::CommandReply>;

command_promise take_command(self_pointer self, v1::RoutedCommand& wish, command_promise promise) {
  // Two routers that numbered commands for one node would get each other's kept replies.
  DUNLIN_ASSERT(self->state.options.incarnation != 0);
  v1::PartitionCommand body;
  auto command = std::move(*wish.mutable_command());
  if (const auto& secrets = self->state.options.secrets; secrets && !secrets->prepare(command)) {
    log::warn("router.secret_not_sealed", {{"reason", "this node has no sealing key"}});
    return promise.deliver(make_error(ec::unavailable, "this node has no sealing key"));
  }
  body.set_allocated_cause(command.release_cause());
  *body.mutable_command() = enveloped(std::move(command));
  const auto about = subject_of(body.command());
  return take_wish<state_type::command_task>(self, core::kind::command, wish, about, promise,
                                             std::move(body));
}

/// The question and the command share the caller's timeout.
command_promise ask_about_sealing(self_pointer self, v1::RoutedCommand wish,
                                  command_promise promise) {
  const auto timeout =
      wish.timeout_ms() > 0 ? core::time{wish.timeout_ms()} : self->state.options.times.timeout;
  const auto deadline = now(self) + timeout;
  ask(
      self, caf::actor_cast<partition_router_actor>(self), 2 * timeout,
      secret_gate::question(static_cast<std::uint32_t>(timeout.count())),
      [self, wish, promise, deadline](const v1::QueryReply& root_user) {
        self->state.options.secrets->learn(root_user);
        auto rest = wish;
        rest.set_timeout_ms(
            static_cast<std::uint32_t>(std::max(deadline - now(self), core::time{1}).count()));
        take_command(self, rest, promise);
      },
      [promise](const caf::error& error) {
        command_promise(promise).deliver(make_error(ec::unavailable, detail_of(error)));
      });
  return promise;
}

/// Returns the partition and its voters by the router's map. It has no voters if it is unknown.
std::pair<partition_id, std::vector<node_id>> voters_for(const state_type& state,
                                                         const v1::RoutedQuery& wish) {
  const auto& map =
      state.map ? state.map->get_as<v1::ClusterMap>(0) : v1::ClusterMap::default_instance();
  const auto& route = wish.route();
  if (!route.has_bucket_id() && route.partition() == 0) {
    if (map.root_nodes().empty()) return {0, state.options.root_nodes};
    return {0, {map.root_nodes().begin(), map.root_nodes().end()}};
  }
  const auto* found =
      route.has_bucket_id()
          ? maps::owner(map, spot::of(route.bucket_id(), subject_of(wish.query()).key))
          : maps::find_partition(map, route.partition());
  if (!found) return {};
  return {found->id(), {found->nodes().begin(), found->nodes().end()}};
}

/// Each replica is asked once. The caller repeats the query if too few have answered.
caf::typed_response_promise<v1::QueryReply> ask_replicas(self_pointer self,
                                                         const v1::RoutedQuery& wish) {
  const auto& options = self->state.options;
  auto promise = self->make_response_promise<v1::QueryReply>();
  const auto [id, voters] = voters_for(self->state, wish);
  if (voters.empty()) return promise.deliver(make_error(ec::unavailable, "no such partition"));
  auto query = wish.query();
  query.set_partition(id);
  query.set_goes_on(true);
  const auto answers = std::make_shared<replica_answers>(static_cast<std::uint32_t>(voters.size()));
  const auto shared = std::make_shared<decltype(promise)>(promise);
  const auto take = [answers, shared](const v1::QueryReply* answer) {
    if (auto all = answers->take(answer)) shared->deliver(std::move(*all));
  };
  for (const auto& node : voters) {
    self->state.figures->attempts.add();
    if (const auto replica = options.find(node, id))
      ask(
          self, replica, options.times.attempt_timeout, query,
          [take](const v1::QueryReply& answer) { take(&answer); },
          [take](const caf::error&) { take(nullptr); });
    else
      take(nullptr);
  }
  return promise;
}

}  // namespace

router_figures::router_figures(metrics& m)
    : attempts{m.counter("dunlin_partition_router_attempts_total", "Messages to partitions")},
      retries{m.counter("dunlin_partition_router_retries_total", "Attempts after the first")},
      failures{m.counter("dunlin_partition_router_failures_total", "Requests that failed")},
      unknown_outcomes{
          m.counter("dunlin_partition_router_unknown_total", "Requests whose outcome is unknown")},
      whole_maps{m.counter("dunlin_partition_router_whole_maps_total",
                           "Cluster maps that arrived whole instead of as changes.")} {}

partition_router_shell::behavior_type partition_router(self_pointer self,
                                                       partition_router_options options,
                                                       random_source* random, metrics* figures) {
  self->state.effects.start([self](auto&& effect) { perform(self, std::move(effect)); },
                            [self] { arm(self); });
  auto& state = self->state;
  state.core = std::make_unique<core>(options.times, cluster_view{options.self, options.root_nodes},
                                      *random);
  state.figures = std::make_unique<router_figures>(*figures);
  state.options = std::move(options);
  state.walks.emplace(self);
  return {
      [self](v1::RoutedCommand& wish) {
        const auto& secrets = self->state.options.secrets;
        const auto promise = self->make_response_promise<v1::CommandReply>();
        return secrets && secrets->must_ask(wish.command()) ? ask_about_sealing(self, wish, promise)
                                                            : take_command(self, wish, promise);
      },
      [self](const v1::RoutedQuery& wish) {
        if (wish.query().of_replica()) return ask_replicas(self, wish);
        return take_wish<state_type::query_task>(
            self, core::kind::query, wish, subject_of(wish.query()),
            self->make_response_promise<v1::QueryReply>(), wish.query());
      },
      [self](const v1::GetMap& wish) {
        auto promise = self->make_response_promise<v1::ClusterMap>();
        const auto id = ++self->state.last_task;
        self->state.tasks.emplace(id, state_type::map_task{promise});
        perform_all(self, self->state.core->on_get_map(now(self), id, wish.at_least_epoch()));
        return promise;
      },
      [self](const leader_news& news) {
        perform_all(self,
                    self->state.core->on_leader(now(self), news.partition, news.leader, news.term));
      },
      [self](const v1::ClusterMap& map) {
        auto& state = self->state;
        if (map.epoch() <= state.map_epoch) return;
        state.map = caf::make_message(map);
        state.map_epoch = map.epoch();
        perform_all(self, state.core->on_newer_map(now(self), map.epoch(), places(map)));
      },
      [self](caf::tick_atom, std::int64_t armed_for) {
        if (!self->state.timer.fires(armed_for)) return;
        perform_all(self, self->state.core->on_timer(now(self)));
      },
  };
}

}  // namespace dunlin
