// Requests to S3, IAM and STS, one after the other, which are signed here: "WHO METHOD TARGET",
// headers, an empty line and a body, each line ending in a line feed; "\n~\n" between two. Targets,
// parameters and headers reach every verb, and real partitions behind them.
#include "actors/management/manage.hpp"
#include "runtime/http/guard.hpp"
#include "runtime/http/text.hpp"
#include "tests/fuzz/targets.hpp"

namespace dunlin::fuzz {

namespace {

constexpr int requests_max = 8;

/// None: the HTTP entry would not let its lines through.
std::optional<s3::test::call> read_call(std::string_view text) {
  s3::test::call what;
  what.method = take_until(text, " ");
  what.target = take_until(text, "\n");
  for (auto line = take_until(text, "\n"); !line.empty(); line = take_until(text, "\n")) {
    const auto name = take_until(line, ":");
    const auto value = s3::trimmed(line);
    if (!http::token(name) || !s3::fits_a_header(value)) return std::nullopt;
    if (name == "Host")
      what.host = value;
    else if (name == "x-amz-content-sha256")
      what.chunks = value;
    else
      what.headers.push_back({std::string(name), std::string(value)});
  }
  what.body = text;
  return what;
}

/// The status; 0: it does not get past the entry.
int send_call(s3::test::cluster& world, std::string_view text) {
  const auto who = take_until(text, " ");
  auto what = read_call(text);
  if (!what) return 0;
  if (who == "iam" || who == "sts") what->service = who;
  auto sender = who == "alice"     ? s3::test::client(world, "AKEY", "asecret")
                : who == "anybody" ? s3::test::client::anonymous(world)
                                   : s3::test::client(world);
  auto request = sender.sign(*what);
  if (http::check_request(request, false)) return 0;
  world.handler = iam::is_management_request(request) ? iam::manage : s3::handle;
  world.now_ms += 1000;
  const auto got = sender.send_raw(std::move(request), what->body);
  expect_s3s_words(got, what->method);
  return got.status;
}

}  // namespace

bool fuzz_query(std::string_view input) {
  s3::test::cluster world;
  world.options.names.domains = {"s3.example"};
  world.add_bucket("bucket", "root");
  world.add_user("alice", "AKEY", "asecret");
  int status = 0;
  for (int sent = 0; sent < requests_max && !input.empty(); ++sent)
    status = send_call(world, take_until(input, "\n~\n"));
  return status >= 200 && status < 400;
}

}  // namespace dunlin::fuzz
