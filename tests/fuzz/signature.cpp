// The head of a request, whose writer knows the root user's access key but not its secret. Nothing
// that it says gets it served. It is sent again with the right signature in place of SIGNATURE.
#include "actors/s3_gateway/sigv2.hpp"
#include "runtime/http/body_reader.hpp"
#include "runtime/http/guard.hpp"
#include "tests/fuzz/targets.hpp"

namespace dunlin::fuzz {

namespace {

constexpr std::string_view signature_mark = "SIGNATURE";
constexpr auto root_secret = "rootsecret";

std::optional<http::request> read_head(std::string_view head) {
  if (http::check_lines(head, 256)) return std::nullopt;
  auto made = http::parse_head(head);
  if (!made || http::check_request(made->parsed, made->http_1_0)) return std::nullopt;
  return made->parsed;
}

/// As it would stand in the head. Empty: the request claims no signature there.
std::string right_signature(const http::request& request) try {
  const auto where = s3::parse_target(request.target);
  const auto by = s3::how_signed(request, where);
  if (by == s3::signed_by::nobody) return {};
  const auto now = s3::test::test_time_ms;
  const auto claim = by == s3::signed_by::url_v2 ? s3::read_v2_claim(where, now)
                     : by == s3::signed_by::url_v4
                         ? s3::read_url_claim(request, where, "us-east-1", now)
                         : s3::read_claim(request, where, "us-east-1", now);
  // A signature cannot cover itself.
  if (claim.signature != signature_mark ||
      std::ranges::count(claim.signed_headers, "authorization") > 0)
    return {};
  if (by == s3::signed_by::url_v2)
    return s3::percent_encode(s3::v2_signature_of(request, where, root_secret), false);
  auto other = where;
  other.path += 'x';
  auto right = s3::signature_of(request, where, claim, root_secret);
  DUNLIN_ASSERT(right != s3::signature_of(request, other, claim, root_secret));
  return right;
} catch (const s3::failure&) {
  return {};
}

}  // namespace

bool fuzz_signature(std::string_view input) {
  const auto request = read_head(input);
  if (!request) return false;
  s3::test::cluster world;
  world.add_bucket("bucket", "root");
  s3::test::client sender(world);
  const auto forged = sender.send_raw(*request, "");
  expect_s3s_words(forged, request->method);
  DUNLIN_ASSERT(forged.status >= 400);
  const auto right = right_signature(*request);
  const auto at = input.find(signature_mark);
  if (right.empty() || at == std::string_view::npos || at != input.rfind(signature_mark))
    return false;
  const auto proven = read_head(std::string(input).replace(at, signature_mark.size(), right));
  const auto got = sender.send_raw(proven.value(), "");
  expect_s3s_words(got, request->method);
  return got.status != 403;
}

}  // namespace dunlin::fuzz
