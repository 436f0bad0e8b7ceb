#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/cors.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/cache_types.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::size_t cors_bytes_max = 64 * 1024;

const operation preflight_operation{.name = "Preflight", .method = "OPTIONS"};

/// False: no rule allows it.
bool allow_origin(context& c, const v1::BucketRecord& bucket) {
  const auto own = setting_of<v1::CorsRules>(bucket, v1::BucketSetting::CORS);
  const auto& rules = own ? *own : c.world.options().cors;
  if (rules.rules().empty()) return false;
  c.cors = cors_headers(rules, c.request());
  c.cors.push_back(cors_vary());
  return c.cors.size() > 1;
}

}  // namespace

task<void> get_cors(context& c) {
  const auto rules = setting_of<v1::CorsRules>(c.bucket, v1::BucketSetting::CORS);
  if (!rules) throw error("NoSuchCORSConfiguration");
  xml_writer xml;
  xml.open_root("CORSConfiguration");
  write_cors(xml, *rules);
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> put_cors(context& c) {
  const auto configuration = co_await read_body_as(c, "CORSConfiguration", cors_bytes_max);
  auto rules = read_cors(configuration).SerializeAsString();
  co_await put_setting(c, v1::BucketSetting::CORS, std::move(rules));
  co_await answer_status(c, 200);
}

task<void> preflight(context& c) {
  c.what = &preflight_operation;
  if (c.where.bucket.empty()) throw error("MethodNotAllowed");
  if (header_text(c.request(), "origin").empty() ||
      header_text(c.request(), "access-control-request-method").empty())
    throw error("BadRequest", "A preflight needs Origin and Access-Control-Request-Method.");
  co_await find_bucket(c);
  if (!allow_origin(c, c.bucket)) co_await confirm_bucket(c);
  if (!allow_origin(c, c.bucket)) throw error("AccessForbidden");
  co_await answer_status(c, 200);
}

task<void> find_cors(context& c) {
  if (!valid_bucket_name(c.where.bucket)) co_return;
  const auto said = co_await look_up(c, cached::bucket, c.where.bucket);
  if (said.record) allow_origin(c, said.record->bucket());
}

}  // namespace dunlin::s3
