#include "actors/walk_manager/order_work.hpp"

#include "actors/s3_gateway/console_keys.hpp"
#include "actors/s3_gateway/session.hpp"
#include "actors/s3_gateway/xml.hpp"
#include "runtime/jobs/metadata.hpp"

#include <fmt/format.h>

namespace dunlin::walks {
namespace {

constexpr milliseconds turn_time{500}, throttled_pause{1000};
constexpr int named_left_max = 20, throttled_tries_max = 10;
/// A time further ahead than this was set by a client or an import.
constexpr std::int64_t clock_skew_ms_max = 15 * 60'000;

bool ends_the_order(std::string_view code) {
  static const s3::names all{"InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken",
                             "InvalidToken",       "NoSuchBucket",          "PermanentRedirect",
                             "NoSuchSnapshot"};
  return s3::contains(all, code);
}

/// No secret is stored with the order. It is derived again, so the order ends with its key.
task<root_calls::signing_keys> keys_of_caller(jobs::context& work, const manager_options& options,
                                              const Order::Caller& caller) try {
  const auto token = s3::session_token_in(caller.token());
  std::optional<v1::Session> session;
  if (!token.empty()) session = s3::read_session(token, caller.access_key());
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(session ? session->parent() : caller.access_key());
  const auto found = co_await work.ask(cluster_io::to_root(), query);
  if (!found.has_access_key()) throw jobs::refusal("the access key of the order is deleted");
  auto secret =
      options.gateway.secrets->open(found.access_key().access_key(), found.access_key().secret());
  if (!secret) throw jobs::failure{"this node lacks the sealing key for the order's access key"};
  if (session) secret = s3::open_session(*session, token, *secret, options.clock->now_ms());
  co_return root_calls::signing_keys{caller.access_key(), s3::bound_secret(caller.token(), *secret),
                                     caller.token()};
} catch (const s3::failure& why) {
  throw jobs::refusal("the temporary keys of the order: " + why.message);
}

/// Some changes need others first, so the walk is repeated until it finds the same as before.
void end_pass(Order& order) {
  auto& progress = *order.mutable_progress();
  if (order.pass_sum() == 0 || order.pass_sum() == order.former_pass_sum())
    return progress.set_state(Progress::DONE);
  order.set_former_pass_sum(order.pass_sum());
  order.clear_pass_sum();
  order.clear_position();
  progress.clear_left();
  progress.clear_first_left();
}

}  // namespace

task<void> order_work::begin() {
  auto found = co_await jobs::find_bucket(work_, order.bucket());
  if (!found || found->id() != order.bucket_id() || found->state() != v1::BucketRecord::ACTIVE)
    throw jobs::refusal("the bucket is deleted, or no longer in this region");
  bucket = std::move(*found);
  keys_ = co_await keys_of_caller(work_, options_, order.caller());
  if (!order.position().pieces().empty()) co_return;
  *order.mutable_position() = start_of(co_await jobs::read_map(work_), bucket);
  // To be undone, a rewind's versions must be dated after the order, also by a clock that is late.
  if (order.has_rewind() && order.rewind().source() != Rewind::SNAPSHOT)
    co_await work_.sleep(turn_time);
}

task<void> order_work::walk(walk_options options, bucket_walk::visitor visit) {
  const source from{
      .ask =
          [&](v1::PartitionQuery query) {
            return work_.ask(cluster_io::to_bucket(bucket.id()), std::move(query));
          },
      .file_client =
          [&] { return std::shared_ptr<cluster_io::actor_client>(new auto(work_.new_client())); },
      .sleep = [&](milliseconds span) { return work_.sleep(span); },
      .now = [&] { return work_.now(); }};
  options.prefix = order.prefix();
  bucket_walk walk(from, bucket, std::move(options), *order.mutable_position());
  turn_end_ = work_.now() + turn_time;
  co_await walk.run([&](page& read) -> task<after_page> {
    const auto verdict = co_await visit(read);
    if (has_used_its_turn()) walk.interrupt();
    co_return verdict;
  });
  if (is_done(order.position())) end_pass(order);
}

// A gateway throttles a client that it often refuses. Repeating the page would end the same way.
task<order_work::reply> order_work::send(root_calls::request request) {
  const auto& caller = order.caller();
  for (int tries = 1;; ++tries) {
    const root_calls::origin from{.caller = caller.on_behalf_of(),
                                  .peer = caller.peer(),
                                  .request_id = caller.request_id(),
                                  .now_ms = options_.clock->now_ms(),
                                  .secure = caller.secure(),
                                  .hides_client = caller.hides_client(),
                                  .endpoint = caller.endpoint()};
    const auto report = co_await root_calls::send_as(work_, options_.gateway, keys_, request, from);
    if (!report.refusal().empty()) throw jobs::failure{report.refusal()};
    reply made{report.body()};
    if (report.status() / 100 == 2) co_return made;
    const auto error = s3::read_xml(report.body(), "Error");
    made.code = error ? error->text_of("Code") : "InternalError";
    made.message = error ? error->text_of("Message") : "the request has failed";
    // A new partition answers 501 until all its nodes have agreed to the release.
    const auto is_busy = report.status() == 503 || report.status() == 501;
    if (!is_busy && !ends_the_order(made.code)) co_return made;
    if (made.code != "SlowDown" || tries == throttled_tries_max)
      throw jobs::failure{fmt::format("{} ({})", made.message, made.code), is_busy};
    co_await work_.sleep(throttled_pause);
  }
}

std::string order_work::path_of(const std::string& key) const {
  return "/" + order.bucket() + "/" + plain_text::percent_encoded(key, "/");
}

bool order_work::is_newer(std::int64_t time_ms) const {
  return time_ms > order.begun_ms() && time_ms < options_.clock->now_ms() + clock_skew_ms_max;
}

void order_work::count_left(std::vector<Progress::Left> all) {
  auto& progress = *order.mutable_progress();
  progress.set_left(progress.left() + all.size());
  for (auto& one : all)
    if (progress.first_left_size() < named_left_max) *progress.add_first_left() = std::move(one);
}

std::string tick_condition(std::uint64_t tick) { return fmt::format("x-dunlin-if-tick: {}", tick); }

Progress::Left left_behind(const std::string& key, std::string version, const std::string& why) {
  Progress::Left one;
  one.set_key(plain_text::percent_encoded(key, "/").substr(0, s3::key_bytes_max));
  one.set_version(std::move(version));
  one.set_reason(why.substr(0, why.find(". ")));
  return one;
}

}  // namespace dunlin::walks
