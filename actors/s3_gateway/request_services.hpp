/// REQUEST SERVICES: what the coroutine of one S3 request can ask of its actor.
#pragma once

#include "actors/s3_gateway/audit/port.hpp"
#include "actors/s3_gateway/console_keys.hpp"
#include "actors/s3_gateway/hashing/hasher.hpp"
#include "actors/s3_gateway/s3_request.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "actors/s3_gateway/watch/port.hpp"
#include "actors/s3_gateway/watch/verb.hpp"
#include "messages/error.hpp"
#include "runtime/client/call.hpp"
#include "runtime/scheduling/long_turn.hpp"

#include <caf/all.hpp>

#include <utility>

namespace dunlin {

/// Adds the HTTP exchange and the other regions to the cluster client.
class request_services final : public s3::services,
                               public s3::audit_port,
                               public s3::console_port,
                               public s3::watch_port,
                               public cluster_io::actor_client {
public:
  /// `turned` is called whenever the coroutine may have ended.
  request_services(s3_request_actor::pointer self, std::function<void()> turned,
                   http::exchange_ptr exchange, std::shared_ptr<const s3_gateway_options> options,
                   std::shared_ptr<const s3_gateway_parts> parts,
                   std::shared_ptr<const cluster_io::setup> with)
      : actor_client(self, std::move(with), exchange->request().id, turned),
        self_(self),
        after_turn_(std::move(turned)),
        exchange_(std::move(exchange)),
        options_(std::move(options)),
        parts_(std::move(parts)) {}

  const s3::options& options() const override { return options_->protocol; }
  const http::request& request() const override {
    return proxied_ ? *proxied_ : exchange_->request();
  }
  s3::confirm_limit& confirmations() override { return *parts_->confirmations; }
  policy::document_shelf& documents() override { return *parts_->documents; }
  std::int64_t now_ms() const override { return parts_->clock->now_ms(); }
  std::chrono::milliseconds steady_time() const override { return cache_time(self_); }
  files::lease_pacer* file_pacer() override { return parts_->file_pacer.get(); }
  void cut() override { exchange_->cut(); }

  s3::async<result<std::string>> read_body(std::size_t size) override {
    using answer = s3::async<result<std::string>>;
    return answer{[this, size](answer::resume done) {
      on_body_ = std::move(done);
      s3_request_actor me(self_);
      exchange_->fill(size, [me](result<std::string> read) {
        if (read)
          caf::anon_send(me, body_arrived{std::move(*read), std::nullopt});
        else
          caf::anon_send(me, body_arrived{std::string(), read.error()});
      });
    }};
  }

  s3::async<result<void>> respond(http::response head, buffer body) override {
    using answer = s3::async<result<void>>;
    return answer{[this, head = std::move(head), body = std::move(body)](answer::resume done) {
      status_ = head.status;
      note_head(head);
      answered_after_ = self_->clock().now() - began_;
      const auto pause = pace_sent(body ? body->size() : 0);
      // Nothing is left to do, and to hear that it has left would wake a worker once more.
      if (body && body->size() == head.content_length && body->size() <= long_piece_bytes) {
        exchange_->respond(head, body, [kept = exchange_](const result<void>&) {});
        return done(result<void>());
      }
      on_left_ = std::move(done);
      after(pause, [this, head, body] { exchange_->respond(head, body, left()); });
    }};
  }

  s3::async<result<void>> write_body(buffer bytes) override {
    return write_chain(byte_chain(bytes));
  }

  s3::async<result<void>> write_chain(const byte_chain& bytes) override {
    using answer = s3::async<result<void>>;
    return answer{[this, bytes](answer::resume done) {
      on_left_ = std::move(done);
      after(pace_sent(bytes.size()), [this, bytes] { exchange_->write_chain(bytes, left()); });
    }};
  }

  void hash(crypto::lane_digest digest, buffer bytes, digest_receiver done) override {
    if (!parts_->hashers) return services::hash(digest, std::move(bytes), std::move(done));
    const auto answer = [done = std::move(done), turned = after_turn_](auto outcome) {
      done(outcome);
      turned();
    };
    dunlin::ask(
        self_, parts_->hashers->reserve(digest.algorithm()), hasher_timeout,
        s3::hash_piece{digest, std::move(bytes)},
        [answer](const s3::piece_hashed& hashed) { answer(hashed.digest); },
        [answer](const caf::error& why) { answer(code_of(why)); });
  }

  s3::async<bool> take_turn(const tenants::tenant_ptr& of, tenants::traffic kind) override {
    return s3::async<bool>{[this, of, kind](const s3::async<bool>::resume& done) {
      turn_.emplace(*options().tenants, of, kind, [me = s3_request_actor(self_), done] {
        caf::anon_send(me, errand_turn{[done] { done(true); }});
      });
      if (turn_->verdict() == tenants::admission::runs) return done(true);
      const auto waits = turn_->verdict() == tenants::admission::waits;
      parts_->numbers
          ->counter("dunlin_tenant_held_requests_total",
                    "S3 and IAM requests that an account's share or limit has held back.",
                    {{"outcome", waits ? "delayed" : "refused"}})
          .add();
      if (waits) return;
      exchange_->step_aside();
      after(refusal_pause, [done] { done(false); });
    }};
  }

  /// An interrupted answer adds its bytes, but does not count as a request.
  void record(tenants::metered_call call, bool was_cut) const {
    call.count = was_cut ? 0 : 1;
    call.bytes_in = bytes_in_;
    call.bytes_out = bytes_out_;
    options().tenants->usage.add(now_ms(), call);
  }

  s3::async<result<bool>> test_target(const std::string& target,
                                      const std::string& bucket) override {
    events::TargetOrder order;
    order.set_action(events::TargetOrder::TEST);
    order.set_target(target);
    order.set_bucket(bucket);
    order.set_request(request().id);
    return call<bool, events::TargetReport>(
        parts_->targets, target_timeout, std::move(order),
        [](const events::TargetReport& said) { return said.refusal().empty(); }, {});
  }

  s3::async<result<files::BucketReport>> order_files(const files::BucketOrder& order) override {
    return call<files::BucketReport, files::BucketReport>(
        parts_->file_manager, file_order_timeout, order,
        [](files::BucketReport said) { return said; }, {});
  }

  s3::audit_port* auditing() override { return parts_->recorder ? this : nullptr; }
  audit::recorder& recorder() override { return *parts_->recorder; }

  s3::answer_facts answer() const override {
    return {status_,
            is_relayed_,
            bytes_in_,
            bytes_out_,
            whole_bytes_,
            version_,
            self_->clock().now() - began_,
            response_time()};
  }

  s3::async<result<audit::RecordPage>> find_records(audit::RecordQuery query) override {
    return call<audit::RecordPage, audit::RecordPage>(
        parts_->auditor, auditor_timeout, std::move(query),
        [](audit::RecordPage said) { return said; }, {});
  }

  s3::async<result<audit::KeyUse>> last_use(audit::KeyQuery query) override {
    return call<audit::KeyUse, audit::KeyUse>(parts_->auditor, auditor_timeout, std::move(query),
                                              [](audit::KeyUse said) { return said; }, {});
  }

  s3::console_port* consoles() override { return parts_->registrar ? this : nullptr; }
  std::vector<std::string> admin_tokens() const override {
    return parts_->admin_tokens ? parts_->admin_tokens() : std::vector<std::string>();
  }

  s3::async<result<operators::verdict>> ask_registrar(operators::claim given) override {
    return call<operators::verdict, operators::verdict>(
        parts_->registrar, registrar_timeout, std::move(given),
        [](operators::verdict said) { return said; }, {});
  }

  s3::watch_port* watches() override { return parts_->watches.actor ? this : nullptr; }
  std::uint64_t desk_life() const override { return parts_->watches.life; }
  std::uint64_t founding() const override { return parts_->watches.founding(); }
  watching::time arrival_time() const override {
    return std::chrono::ceil<watching::time>(began_.time_since_epoch()) + watching::time(1);
  }
  watching::time desk_time() const override { return cache_time(self_); }

  s3::async<result<watching::outcome>> wait_at_desk(watching::wish what) override {
    what.id = self_->id();
    const auto& desk = parts_->watches.actor;
    // The order to hurry passes through this actor, so that it cannot overtake the wish.
    wait_aside([me = self_->address(), desk, id = what.id] {
      if (const auto request = caf::actor_cast<s3_request_actor>(me))
        caf::anon_send(request,
                       errand_turn{[desk, id] { caf::anon_send(desk, watching::end_wait{id}); }});
    });
    return call<watching::outcome, watching::outcome>(desk, 2 * watching::wait_max, std::move(what),
                                                      [](watching::outcome said) { return said; },
                                                      {});
  }

  void count_watch(std::string_view outcome) override {
    if (!parts_->numbers) return;
    parts_->numbers
        ->counter("dunlin_watch_answers_total",
                  "Answers to watches, by outcome: proven, unproven, reset or refused.",
                  {{"outcome", std::string(outcome)}})
        .add();
  }

  shared_world regions() const override {
    return parts_->world ? parts_->world->get() : services::regions();
  }

  s3::async<result<envoy_answer>> ask_envoy(envoy_wish wish) override {
    return call<envoy_answer, envoy_answer>(parts_->envoy, envoy_timeout, std::move(wish),
                                            [](envoy_answer said) { return said; }, {});
  }

  s3::async<http::relayed> forward(http::relay_order order) override {
    if (!parts_->forwards) return services::forward(std::move(order));
    if (s3::is_watch(request()) && !take_forwarded_watch())
      return s3::ready(http::relayed{0, ec::overloaded});
    order.client = exchange_;
    using answer = s3::async<http::relayed>;
    return answer{[this, order = std::move(order)](answer::resume done) {
      on_relayed_ = [this, done = std::move(done)](const http::relayed& outcome) {
        is_relayed_ = outcome.status != 0;
        done(outcome);
      };
      parts_->forwards->pass(order, [me = s3_request_actor(self_)](const http::relayed& outcome) {
        caf::anon_send(me, outcome);
      });
    }};
  }

  s3::async<result<http::whole_answer>> call_region(const http::relay_order& order) override {
    if (!parts_->forwards) return services::call_region(order);
    using outcome = result<http::whole_answer>;
    return s3::async<outcome>{[this, order](const s3::async<outcome>::resume& done) {
      const auto heard = std::make_shared<outcome>(ec::unavailable);
      on_relayed_ = [heard, done](const http::relayed&) { done(std::move(*heard)); };
      http::call_through(
          *parts_->forwards, order.to, order.head, {}, order.patience,
          [heard, me = s3_request_actor(self_)](outcome said) {
            const auto ended = said ? http::relayed{} : http::relayed{0, said.error()};
            *heard = std::move(said);
            caf::anon_send(me, ended);
          });
    }};
  }

  void on_relayed(const http::relayed& outcome) {
    status_ = outcome.status;
    if (parts_->numbers)
      parts_->numbers
          ->counter("dunlin_s3_forwarded_total", "Requests that were passed on to another region",
                    {{"outcome", outcome.failure ? "failed" : "answered"}})
          .add();
    std::exchange(on_relayed_, nullptr)(outcome);
  }

  void on_body(body_arrived arrived) {
    const auto done = std::exchange(on_body_, nullptr);
    if (!done) return;
    // Checksums, chunk signatures and encryption take up to milliseconds a megabyte.
    if (arrived.bytes.size() >= long_piece_bytes) scheduling::others_may_go_on();
    if (arrived.code) return done(*arrived.code);
    bytes_in_ += arrived.bytes.size();
    uploaded_after_ = self_->clock().now() - began_;
    const auto pause = pace(arrived.bytes.size());
    after(pause, [done, bytes = std::move(arrived.bytes)]() mutable { done(std::move(bytes)); });
  }

  void on_left(const bytes_left& left) {
    writing_since_.reset();
    const auto done = std::exchange(on_left_, nullptr);
    if (!done) return;
    if (!left.code) return done(result<void>());
    bytes_out_ -= last_piece_bytes_;
    done(*left.code);
  }

  /// Without the query, which may hold a signature.
  void add_own_hop(std::string_view operation, int status, std::string_view s3_error) const {
    if (!parts_->hops) return;
    const auto& target = request().target;
    auto whole = hop_since({hop::kind::request, operation}, began_.time_since_epoch());
    whole.peer = request().peer;
    whole.detail = request().method + ' ';
    whole.detail.append(target, 0, std::min(target.find('?'), hop_path_bytes_max));
    whole.first = static_cast<std::uint64_t>(status);
    whole.s3_error = s3_error;
    parts_->hops->add(std::move(whole));
  }

  int status() const { return status_; }
  std::uint64_t received_bytes() const { return bytes_in_; }
  std::uint64_t sent_bytes() const { return bytes_out_; }
  /// From the request's head to that of the answer; nothing if none was sent, or after a long poll.
  std::optional<caf::timespan> answered_after() const {
    return has_waited_ ? std::nullopt : answered_after_;
  }
  /// The same without the upload, whose pace is the client's.
  caf::timespan response_time() const {
    return answered_after_.value_or(self_->clock().now() - began_) - uploaded_after_;
  }

private:
  static constexpr std::size_t long_piece_bytes = 64U << 10U, hop_path_bytes_max = 200;
  static constexpr std::chrono::seconds envoy_timeout{15}, target_timeout{15}, auditor_timeout{30};
  static constexpr std::chrono::seconds hasher_timeout{30}, file_order_timeout{50};
  static constexpr std::chrono::seconds registrar_timeout{12};
  /// Clients that ignore Retry-After would otherwise keep the node busy with refusals.
  static constexpr std::chrono::milliseconds refusal_pause{500};
  static constexpr std::chrono::milliseconds slow_client_wait{500};

  void wait_aside(const std::function<void()>& hurry) {
    has_waited_ = true;
    turn_.reset();
    exchange_->wait_aside(hurry);
  }

  bool take_forwarded_watch() {
    const auto open = parts_->forwarded_watches;
    const auto before = open->fetch_add(1);
    forwarded_watch_ = std::shared_ptr<void>(nullptr, [open](void*) { --*open; });
    if (before >= options_->forwarded_watches_max) return false;
    wait_aside(nullptr);
    return true;
  }

  void note_head(const http::response& head) {
    whole_bytes_ = head.content_length;
    for (const auto& [name, value] : head.headers)
      if (name == "x-amz-version-id")
        version_ = value;
      else if (name == "Content-Range")
        whole_bytes_ = s3::parse_number(value.substr(value.find('/') + 1), UINT64_MAX).value_or(0);
  }

  template <class Step>
  void after(std::chrono::milliseconds pause, Step step) {
    if (pause.count() == 0) return step();
    self_->delayed_send(self_, pause, errand_turn{std::move(step)});
  }

  std::chrono::milliseconds pace(std::size_t bytes) {
    return turn_ ? turn_->pace(bytes) : std::chrono::milliseconds();
  }

  std::chrono::milliseconds pace_sent(std::size_t bytes) {
    last_piece_bytes_ = bytes;
    bytes_out_ += last_piece_bytes_;
    return pace(last_piece_bytes_);
  }

  /// A download that waits for its client must not keep the account's other requests out.
  void watch_client() {
    after(slow_client_wait, [this] {
      if (!turn_) return;
      if (writing_since_ && steady_time() - *writing_since_ >= slow_client_wait)
        return turn_->leave_queue();
      watch_client();
    });
  }

  std::function<void(result<void>)> left() {
    if (turn_) {
      writing_since_ = steady_time();
      if (!std::exchange(is_watching_client_, true)) watch_client();
    }
    s3_request_actor me(self_);
    return [me](result<void> sent) {
      if (sent)
        caf::anon_send(me, bytes_left{});
      else
        caf::anon_send(me, bytes_left{sent.error()});
    };
  }

  s3_request_actor::pointer self_;
  std::function<void()> after_turn_;
  http::exchange_ptr exchange_;
  std::shared_ptr<const s3_gateway_options> options_;
  std::shared_ptr<const s3_gateway_parts> parts_;
  std::optional<http::request> proxied_ =
      s3::behind_proxies(exchange_->request(), options_->trusted_proxies);
  std::function<void(result<std::string>)> on_body_;
  std::function<void(result<void>)> on_left_;
  std::function<void(http::relayed)> on_relayed_;
  std::optional<tenants::turn> turn_;
  std::uint64_t bytes_in_ = 0, bytes_out_ = 0, last_piece_bytes_ = 0;
  int status_ = 0;
  bool is_relayed_ = false, has_waited_ = false, is_watching_client_ = false;
  std::optional<std::chrono::milliseconds> writing_since_;  ///< only with a turn
  std::shared_ptr<void> forwarded_watch_;                   ///< gives its place back

  std::uint64_t whole_bytes_ = 0;
  std::string version_;
  caf::actor_clock::time_point began_ = self_->clock().now();
  std::optional<caf::timespan> answered_after_;
  caf::timespan uploaded_after_{};
};

}  // namespace dunlin
