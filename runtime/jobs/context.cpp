#include "runtime/jobs/context.hpp"

#include "runtime/client/actor_client.hpp"

namespace dunlin::jobs {

static std::string partition_text(const v1::Route& to) {
  if (to.has_bucket_id()) return "the bucket's partition";
  return to.partition() == 0 ? "the root partition" : "partition " + std::to_string(to.partition());
}

v1::Route to_partition(partition_id id) {
  v1::Route route;
  route.set_partition(id);
  return route;
}

cluster_access::cluster_access(partition_router_actor through, milliseconds timeout)
    : router(std::move(through)), router_timeout(timeout), reply_timeout(2 * timeout) {}

cluster_access::cluster_access(std::shared_ptr<const cluster_io::setup> given)
    : router(given->router),
      router_timeout(given->metadata_timeout),
      reply_timeout(router_timeout + std::chrono::seconds(1)),
      setup(std::move(given)) {}

context::context(caf::scheduled_actor* self, cluster_access cluster)
    : self_(self), cluster_(std::move(cluster)) {}

context::~context() = default;

void context::start(task<void> work) {
  const auto id = ++last_;
  running_.emplace(id, watch(id, std::move(work))).first->second.start();
}

task<void> context::watch(std::uint64_t id, task<void> work) {
  try {
    co_await work;
  } catch (...) {
    thrown_ = std::current_exception();
  }
  ended_.push_back(id);
}

void context::take(const errand_turn& turn) {
  turn.go_on();
  tidy();
}

void context::tidy() {
  for (const auto id : std::exchange(ended_, {}))
    running_.erase(id);
  if (thrown_) std::rethrow_exception(std::exchange(thrown_, nullptr));
}

milliseconds context::now() const {
  return std::chrono::duration_cast<milliseconds>(self_->clock().now().time_since_epoch());
}

void context::post(const caf::strong_actor_ptr& to, std::function<void()> step) {
  caf::anon_send(caf::actor_cast<caf::actor>(to), errand_turn{std::move(step)});
}

void context::set_timer(milliseconds span, std::function<void()> step) {
  auto& clock = self_->clock();
  clock.schedule_message(clock.now() + span, caf::strong_actor_ptr(self_->ctrl()),
                         caf::make_mailbox_element(self_->ctrl(), caf::make_message_id(),
                                                   caf::no_stages, errand_turn{std::move(step)}));
}

void context::later(milliseconds span, std::function<void()> step) {
  if (span > milliseconds()) return set_timer(span, std::move(step));
  self_->eq_impl(caf::make_message_id(), self_->ctrl(), self_->context(),
                 errand_turn{std::move(step)});
}

async<bool> context::sleep(milliseconds span) {
  return async<bool>{
      [this, span](const async<bool>::resume& done) { set_timer(span, [done] { done(true); }); }};
}

async<result<v1::QueryReply>> context::try_ask(v1::Route to, v1::PartitionQuery query) {
  v1::RoutedQuery wish;
  *wish.mutable_route() = std::move(to);
  *wish.mutable_query() = std::move(query);
  wish.set_timeout_ms(static_cast<std::uint32_t>(cluster_.router_timeout.count()));
  return request<v1::QueryReply>(cluster_.router, cluster_.reply_timeout, std::move(wish));
}

async<result<v1::CommandReply>> context::try_execute(v1::Route to, v1::Command command) {
  v1::RoutedCommand wish;
  *wish.mutable_route() = std::move(to);
  *wish.mutable_command() = std::move(command);
  wish.set_timeout_ms(static_cast<std::uint32_t>(cluster_.router_timeout.count()));
  return request<v1::CommandReply>(cluster_.router, cluster_.reply_timeout, std::move(wish));
}

task<v1::QueryReply> context::ask(v1::Route to, v1::PartitionQuery query) {
  auto doing = partition_text(to) + " does not answer";
  return granted(try_ask(std::move(to), std::move(query)), std::move(doing));
}

task<v1::CommandReply> context::execute(v1::Route to, v1::Command command) {
  auto doing = partition_text(to) + " has not confirmed a change";
  return granted(try_execute(std::move(to), std::move(command)), std::move(doing));
}

cluster_io::actor_client context::new_client() {
  DUNLIN_ASSERT(cluster_.setup != nullptr);
  return {self_, cluster_.setup, "", [this] { tidy(); }, background_hint()};
}

task<result<std::string>> context::whole_body(http::exchange_ptr from, std::size_t bytes_max) {
  std::string all;
  while (all.size() <= bytes_max) {
    auto reading = outside<result<std::string>>(
        [from](auto done) { from->read(256U << 10U, std::move(done)); });
    const auto piece = co_await reading;
    if (!piece) co_return piece;
    if (piece->empty()) co_return all;
    all += *piece;
  }
  co_return ec::overloaded;
}

task<void> alarm::sleep(milliseconds span) {
  async<bool> waiting([&](const auto& done) {
    wake_ = done;
    in_.later(has_rung_ ? milliseconds() : span, [done] { done(true); });
  });
  co_await waiting;
  wake_ = nullptr;
  has_rung_ = false;
}

void alarm::ring() {
  if (!std::exchange(has_rung_, true) && wake_) in_.later({}, [done = wake_] { done(true); });
}

}  // namespace dunlin::jobs
