#include "actors/metadata_proxy/upstream.hpp"

#include "actors/s3_gateway/sigv4.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/xml.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/json.hpp>

#include <set>

namespace dunlin::metadata {

namespace {

/// Longer than an access node takes to say that it cannot.
constexpr std::chrono::seconds upstream_patience{35};
constexpr std::size_t doors_tried_max = 8;

http::destination destination_of(const route& to) { return {{{to.door.at.host, to.door.at.port}}}; }

s3::failure silence(const route& to, ec why) {
  if (why == ec::overloaded) return s3::error("SlowDown");
  return s3::error("ServiceUnavailable",
                   fmt::format("{} does not answer: {}", to.door.host, to_string(why)));
}

s3::failure failure_in(const http::whole_answer& answer) {
  const auto said = s3::read_xml(answer.body, "Error");
  if (!said) return {502, "BadGateway", fmt::format("S3 answers HTTP {}", answer.head.status)};
  return {answer.head.status, std::string(said->text_of("Code")),
          std::string(said->text_of("Message"))};
}

}  // namespace

http::request upstream::signed_head(const route& to, const question& what,
                                    std::string payload_hash) const {
  s3::claim claim{.access_key = options_.access_key, .region = to.region};
  claim.time = s3::amz_time(options_.clock->now_ms());
  claim.date = claim.time.substr(0, 8);
  claim.payload_hash = std::move(payload_hash);
  http::request head{what.method, what.target, what.headers};
  head.headers.push_back({"Host", to.door.host});
  head.headers.push_back({"x-amz-date", claim.time});
  head.headers.push_back({"x-amz-content-sha256", claim.payload_hash});
  if (!options_.session_token.empty())
    head.headers.push_back({"x-amz-security-token", options_.session_token});
  std::set<std::string> names;
  for (const auto& one : head.headers)
    names.insert(s3::lower(one.name));
  claim.signed_headers.assign(names.begin(), names.end());
  const auto signature =
      s3::signature_of(head, s3::parse_target(head.target), claim, options_.secret);
  head.headers.push_back(
      {"Authorization",
       fmt::format(
           "AWS4-HMAC-SHA256 Credential={}/{}/{}/s3/aws4_request, SignedHeaders={}, Signature={}",
           claim.access_key, claim.date, claim.region, fmt::join(names, ";"), signature)});
  return head;
}

coro::async<result<http::whole_answer>> upstream::call(const route& to, const question& what) {
  return work_.outside<result<http::whole_answer>>(
      [through = options_.upstream, there = destination_of(to), body = what.body,
       head = signed_head(to, what, crypto::hex(crypto::sha256::of(what.body)))](auto done) {
        http::call_through(*through, there, head, body, upstream_patience, done);
      });
}

coro::async<http::relayed> upstream::stream(const route& to, const question& what,
                                            const http::exchange_ptr& client) {
  http::relay_order order{destination_of(to),
                          signed_head(to, what, std::string(s3::unsigned_payload)),
                          {},
                          client,
                          upstream_patience};
  order.head.content_length = client->request().content_length.value_or(0);
  order.head.headers.push_back({"Content-Length", std::to_string(*order.head.content_length)});
  return work_.outside<http::relayed>(
      [through = options_.upstream, order](auto done) { through->pass(order, done); });
}

void upstream::refresh_endpoints() {
  if (work_.now() < refresh_at_) return;
  refresh_at_ = work_.now() + options_.map_life;
  work_.start(learn_endpoints());
}

task<void> upstream::learn_endpoints() {
  auto asking = ask(own(), {"GET", "/?dunlin-map"});
  std::string text;
  try {
    text = co_await asking;
  } catch (const s3::failure& why) {
    if (why.status >= 500) refresh_at_ = work_.now() + std::chrono::seconds(1);
  }
  boost::system::error_code wrong;
  const auto map = boost::json::parse(text, wrong);
  const auto* told = map.find_pointer("/endpoints", wrong);
  if (told == nullptr || !told->is_array()) co_return;
  learnt_.clear();
  const auto& given = options_.entrance;
  for (const auto& one : told->get_array()) {
    const auto url = topology::parse_url(one.is_string() ? one.get_string().c_str() : "");
    // A loopback address of another machine would mean this one.
    if (url && url->secure == given.secure && (given.at.loopback() || !url->at.loopback()))
      learnt_.push_back(*url);
  }
}

// A request that is signed for another region is forwarded there by any door of the own one.
bool upstream::fail_over(route& to, const question& what, ec why, std::set<std::string>& failed) {
  if (why == ec::overloaded) return false;
  failed.insert(to.door.host);
  if (failed.contains(entrance_.host)) {
    std::vector all{options_.entrance};
    for (const auto* more : {&options_.fallbacks, &std::as_const(learnt_)})
      for (const auto& one : *more)
        if (std::ranges::count(all, one.host, &topology::url::host) == 0) all.push_back(one);
    const auto at = std::ranges::find(all, entrance_.host, &topology::url::host);
    entrance_ = all.end() - at > 1 ? *std::next(at) : all.front();
  }
  const auto is_harmless = why == ec::unavailable || (what.method == "GET" && why != ec::timed_out);
  if (!is_harmless || failed.contains(entrance_.host) || failed.size() == doors_tried_max)
    return false;
  to.door = entrance_;
  return true;
}

task<std::string> upstream::ask(route to, question what) {
  for (std::set<std::string> failed;;) {
    auto calling = call(to, what);
    auto answer = co_await calling;
    if (!answer && fail_over(to, what, answer.error(), failed)) continue;
    if (!answer) throw silence(to, answer.error());
    if (answer->head.status >= 300) throw failure_in(*answer);
    co_return std::move(answer->body);
  }
}

task<int> upstream::pass(route to, question what, http::exchange_ptr client) {
  for (std::set<std::string> failed;;) {
    auto streaming = stream(to, what, client);
    const auto outcome = co_await streaming;
    if (outcome.status != 0) co_return outcome.status;
    if (outcome.by_client) throw s3::error("IncompleteBody");
    if (!fail_over(to, what, *outcome.failure, failed)) throw silence(to, *outcome.failure);
  }
}

}  // namespace dunlin::metadata
