// Version 1 of the proxy's calls. A later one gets another path, and this one stays.
#include "actors/metadata_proxy/metadata_proxy.hpp"

#include "actors/metadata_proxy/proxy_directory.hpp"
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/xml.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace dunlin {

namespace {

namespace js = boost::json;
using coro::task;

constexpr std::size_t commit_text_bytes_max = 8u << 20;

void answer_with(const http::exchange_ptr& to, int status, std::string text,
                 const char* type = "application/json") {
  http::answer_whole(to, status, {{"Content-Type", type}},
                     std::make_shared<const std::string>(std::move(text)));
}

/// /v1/WHAT/BUCKET/KEY?…
struct proxy_call {
  explicit proxy_call(const http::request& request) {
    std::string_view rest = request.target;
    if (rest != "/v1" && !rest.starts_with("/v1/"))
      throw s3::failure{404, "NoSuchVersion", "This proxy has version 1 of the calls: GET /v1"};
    rest.remove_prefix(std::min<std::size_t>(rest.size(), 4));
    const auto end = std::min(rest.find_first_of("/?"), rest.size());
    name = request.method + ' ' + std::string(rest.substr(0, end));
    rest.remove_prefix(end);
    where = s3::parse_target(rest.starts_with('/') ? std::string(rest) : '/' + std::string(rest));
    if (!where.bucket.empty() && !s3::valid_bucket_name(where.bucket))
      throw s3::error("InvalidBucketName");
    name += where.bucket.empty() ? "" : where.key.empty() ? " bucket" : " object";
  }
  std::string path() const { return metadata::path_of(where.bucket, where.key); }

  std::string name;  ///< "GET objects object"
  s3::target where;
};

/// What is about the object; all else is between client and proxy.
metadata::question question_of(std::string method, std::string target, const http::request& from) {
  metadata::question out{std::move(method), std::move(target)};
  for (const auto& one : from.headers) {
    const auto name = s3::lower(one.name);
    if (name.starts_with("x-amz-meta-") || name == "content-type" || name == "content-md5" ||
        name == "if-match" || name == "if-none-match" || name == "range")
      out.headers.push_back(one);
  }
  return out;
}

metadata::question listing_question(const proxy_call& call) {
  metadata::question out{"GET", call.path() + "?list-type=2&encoding-type=url"};
  for (const auto& [ours, theirs] : {std::pair{"prefix", "prefix"},
                                     {"delimiter", "delimiter"},
                                     {"next", "continuation-token"},
                                     {"max", "max-keys"}})
    if (const auto* value = call.where.find(ours))
      out.target += std::string("&") + theirs + '=' + s3::percent_encode(*value, false);
  return out;
}

/// JSON has only text: other bytes stay escaped.
js::object listed_key(std::string_view escaped) {
  const auto key = s3::parse_parameters("k=" + std::string(escaped)).front().value;
  if (s3::valid_utf8(key)) return {{"key", key}};
  return {{"key", escaped}, {"escaped", true}};
}

std::string listing_text(const std::string& xml) {
  const auto listed = s3::read_xml(xml, "ListBucketResult", s3::xml_list_bytes_max);
  if (!listed) throw s3::failure{502, "BadGateway", "The listing cannot be read."};
  js::array objects, prefixes;
  for (const auto& one : listed->children) {
    if (one.name == "CommonPrefixes") prefixes.push_back(listed_key(one.text_of("Prefix")));
    if (one.name != "Contents") continue;
    auto object = listed_key(one.text_of("Key"));
    object["size"] = s3::parse_number(one.text_of("Size"), INT64_MAX).value_or(0);
    object["modified"] = one.text_of("LastModified");
    objects.push_back(std::move(object));
  }
  return js::serialize(js::object{{"objects", std::move(objects)},
                                  {"prefixes", std::move(prefixes)},
                                  {"next", listed->text_of("NextContinuationToken")}});
}

class proxy_desk {
public:
  proxy_desk(metadata_proxy_actor::pointer self, metadata_proxy_options options)
      : options_{std::move(options)}, work{self} {
    directory_.refresh_endpoints();
  }

  task<void> serve(http::exchange_ptr exchange) {
    directory_.refresh_endpoints();
    s3::failure met;
    try {
      const proxy_call call{exchange->request()};
      const bool reads = exchange->request().method == "GET";
      auto serving = reads ? read(call, exchange) : change(call, exchange);
      co_await serving;
      co_return;
    } catch (const s3::failure& why) {
      met = why;
    } catch (const std::exception&) {
      met = {502, "BadGateway", "What the endpoint has answered is not understood."};
    }
    answer_with(exchange, met.status,
                js::serialize(js::object{{"code", met.code}, {"message", met.message}}));
  }

private:
  static s3::failure no_such_call() {
    return {404, "NoSuchCall", "Version 1 has no such call; see docs/proxy.md."};
  }

  std::string about() const {
    return js::serialize(
        js::object{{"versions", js::array{1}},
                   {"region", options_.region},
                   {"lives_ms", js::object{{"map", options_.map_life.count()},
                                           {"bucket", options_.bucket_life.count()},
                                           {"object", options_.object_life.count()}}}});
  }

  task<void> read(const proxy_call& call, http::exchange_ptr exchange) {
    const auto& bucket = call.where.bucket;
    if (call.name == "GET objects object") {
      if (const auto* tick = call.where.find("failed"))
        directory_.doubt_object(bucket, call.where.key, *tick);
      const auto place = co_await directory_.object(bucket, call.where.key);
      answer_with(exchange, 200, js::serialize(place));
    } else if (call.name == "GET map" || call.name == "GET buckets bucket") {
      auto finding = bucket.empty() ? directory_.map() : directory_.bucket(bucket);
      const auto found = co_await finding;
      answer_with(exchange, 200, js::serialize(*found));
    } else if (call.name == "GET lists bucket") {
      auto asking = directory_.ask(bucket, listing_question(call));
      const auto xml = co_await asking;
      answer_with(exchange, 200, listing_text(xml));
    } else if (call.name == "GET bytes object") {
      auto passing =
          directory_.pass(bucket, question_of("GET", call.path(), exchange->request()), exchange);
      co_await passing;
    } else if (call.name == "GET metrics") {
      answer_with(exchange, 200, options_.counts->text(), "text/plain; version=0.0.4");
    } else if (call.name == "GET ") {
      answer_with(exchange, 200, about());
    } else {
      throw no_such_call();
    }
  }

  task<std::string> ask_for_change(const proxy_call& call, http::exchange_ptr exchange) {
    const auto& request = exchange->request();
    auto what = question_of(request.method, call.path(), request);
    if (call.name == "POST writes object") {
      what.headers.clear();
      what.target += "?dunlin-plan&size=" + s3::percent_encode(call.where.value("size"), false);
    } else if (call.name == "POST commits object") {
      auto body = co_await work.whole_body(exchange, commit_text_bytes_max);
      if (!body)
        throw s3::error(body.error() == ec::overloaded ? "MaxMessageLengthExceeded"
                                                       : "IncompleteBody");
      what.target += "?dunlin-commit";
      what.body = std::move(*body);
    } else if (call.name != "DELETE objects object") {
      throw no_such_call();
    }
    auto text = co_await directory_.ask(call.where.bucket, std::move(what));
    co_return text.empty() ? std::string("{}") : text;
  }

  task<void> change(const proxy_call& call, http::exchange_ptr exchange) {
    const auto& request = exchange->request();
    if (call.name != "PUT bytes object") {
      std::string text;
      {
        const auto changing = directory_.change_object(call.where.bucket, call.where.key);
        text = co_await ask_for_change(call, exchange);
      }
      co_return answer_with(exchange, 200, std::move(text));
    }
    if (!request.content_length) throw s3::error("MissingContentLength");
    const auto changing = directory_.change_object(call.where.bucket, call.where.key);
    auto passing =
        directory_.pass(call.where.bucket, question_of("PUT", call.path(), request), exchange);
    co_await passing;
  }

  const metadata_proxy_options options_;
  metadata::proxy_directory directory_{options_, work};

public:
  jobs::context work;  // last: its tasks use the rest
};

struct metadata_proxy_state {
  std::optional<proxy_desk> desk;
  static inline const char* name = "metadata_proxy";
};

metadata_proxy_actor::behavior_type metadata_proxy(
    metadata_proxy_actor::stateful_pointer<metadata_proxy_state> self,
    metadata_proxy_options options) {
  auto* desk = &self->state.desk.emplace(self, std::move(options));
  return {
      [desk](const proxy_request& request) {
        desk->work.start(desk->serve(request.exchange));
        desk->work.tidy();
      },
      [desk](const errand_turn& turn) { desk->work.take(turn); },
  };
}

}  // namespace

metadata_proxy_actor spawn_metadata_proxy(caf::actor_system& system,
                                          metadata_proxy_options options) {
  return system.spawn(metadata_proxy, std::move(options));
}

}  // namespace dunlin
