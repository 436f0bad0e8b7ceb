#include "actors/s3_gateway/website/endpoint.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/ending.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/website/configuration.hpp"
#include "actors/s3_gateway/website/verbs.hpp"

#include <fmt/format.h>

namespace dunlin::s3 {

namespace {

bool names_a_folder(const std::string& key) { return key.empty() || key.ends_with('/'); }

bool is_missing_or_private(const failure& why) {
  return why.code == "NoSuchKey" || why.code == "AccessDenied";
}

task<void> expect_public(context& c, const std::string& key) {
  if (key.size() > key_bytes_max) throw error("NoSuchKey");
  c.where.key = key;
  c.judged.reset();
  std::vector<permission> wanted(1, permission_of(*c.what, c.where));
  try {
    co_await expect_rights(c, std::move(wanted));
  } catch (const failure& why) {
    // The caches said no, and this address has used up its confirmations. A site with many broken
    // links still shows its error document.
    if (why.code != "SlowDown") throw;
    throw error("AccessDenied");
  }
}

task<void> serve_page(context& c, const std::string& key, int status) {
  co_await expect_public(c, key);
  co_await serve_object(c, status);
}

task<void> redirect_to_folder(context& c, const v1::Website& site, const std::string& key) {
  const auto index = key + "/" + site.index_suffix();
  co_await expect_public(c, index);
  co_await resolve_object(c, false);
  // A browser would take //name/ for another host.
  const auto location = "/" + percent_encode(key, !key.starts_with('/')) + "/";
  co_await answer_redirect(c, 302, location);
}

task<void> serve_key(context& c, const v1::Website& site, const std::string& key) {
  const auto page = names_a_folder(key) ? key + site.index_suffix() : key;
  auto serving = serve_page(c, page, 200);
  const auto met = co_await failure_of(std::move(serving));
  if (!met) co_return;
  if (names_a_folder(key) || !is_missing_or_private(*met)) throw *met;
  try {
    co_await redirect_to_folder(c, site, key);
  } catch (const failure& why) {
    throw is_missing_or_private(why) ? *met : why;
  }
}

task<void> serve_error_page(context& c, const v1::Website& site, const failure& met) {
  if (site.error_key().empty() || !is_missing_or_private(met)) throw met;
  c.meant->headers.clear();  // ranges and conditions were meant for another object
  try {
    co_await serve_page(c, site.error_key(), met.status);
  } catch (const failure&) {
    throw met;
  }
}

task<void> serve_website(context& c) {
  if (!find_setting(c.bucket, v1::BucketSetting::WEBSITE)) co_await confirm_bucket(c);
  const auto site = website_of(c);
  const auto key = c.where.path.substr(1);
  auto moved = redirection_of(site, c.request(), key, 0);
  if (!moved) {
    auto serving = serve_key(c, site, key);
    const auto met = co_await failure_of(std::move(serving));
    if (!met) co_return;
    if (c.answered || met->code == "NoSuchBucket") throw *met;
    moved = redirection_of(site, c.request(), key, met->status);
    if (!moved) co_await serve_error_page(c, site, *met);
  }
  if (moved) co_await answer_redirect(c, moved->status, moved->location);
}

/// It has no method, so a missing key answers 404 even where the bucket cannot be listed.
const operation website_operation{.name = "Website",
                                  .on = scope::object,
                                  .action = "s3:GetObject",
                                  .rights = rights_check::by_verb,
                                  .serves_cached_object = true,
                                  .verb = serve_website};

}  // namespace

void read_as_website(context& c) {
  c.what = &website_operation;
  if (c.request().method != "GET" && !c.head_only()) throw error("MethodNotAllowed");
  c.meant = c.world.request();
  std::erase_if(c.meant->headers,
                [](const http::header& one) { return lower(one.name).starts_with("x-amz-"); });
}

refusal website_error(const failure& what, const http::request& request) {
  auto page = fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\"><head><title>{0} {1}</title></head><body><h1>{0} "
      "{1}</h1>\n"
      "<ul><li>Code: {1}</li><li>Message: {2}</li><li>RequestId: {3}</li></ul></body></html>\n",
      what.status, what.code, error(what.code).message, percent_encode(request.id, false));
  http::response head{what.status, what.headers, page.size()};
  head.headers.push_back({"Content-Type", "text/html; charset=utf-8"});
  head.headers.push_back({"x-amz-error-code", what.code});
  head.headers.push_back({"x-amz-request-id", request.id});
  if (request.method == "HEAD") page.clear();
  return {std::move(head), std::make_shared<const std::string>(std::move(page))};
}

}  // namespace dunlin::s3
