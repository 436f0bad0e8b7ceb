#include "actors/s3_gateway/copy_source.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/version_id.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::s3 {

namespace {

/// [/]bucket/key[?versionId=ID]. Any other question mark is of the key.
target source_named(std::string_view text) {
  const auto query = std::min(text.rfind("?versionId="), text.size());
  std::string raw = text.starts_with('/') ? "" : "/";
  for (const char c : text.substr(0, query))
    raw += c == '?' ? std::string_view("%3F") : std::string_view(&c, 1);
  raw += text.substr(query);
  const auto wrong =
      error("InvalidArgument", "Write x-amz-copy-source as bucket/key, URL-encoded.");
  target out;
  try {
    out = parse_target(raw);
  } catch (const failure&) {
    throw wrong;
  }
  if (out.key.empty()) throw wrong;
  version_named(out);
  return out;
}

/// What is said of the source, under the names that it has in a GET.
http::request source_request(const http::request& copy) {
  constexpr std::string_view prefix = "x-amz-copy-source-";
  auto out = copy;
  out.method = "GET";
  out.headers.clear();
  for (const auto& header : copy.headers) {
    const auto name = lower(header.name);
    if (name.starts_with("x-amz-copy-source-server-side-"))
      out.headers.push_back({"x-amz-" + name.substr(prefix.size()), header.value});
    else if (name.starts_with(prefix))
      out.headers.push_back({name.substr(prefix.size()), header.value});
    if (name == "x-amz-source-expected-bucket-owner")
      out.headers.push_back({"x-amz-expected-bucket-owner", header.value});
  }
  return out;
}

/// Unlike that of a GET it has both ends, and is never ignored or clipped.
byte_range source_range(const http::request& request, std::uint64_t size) {
  const auto* header = find_header(request, "range");
  if (!header) return {0, size};
  constexpr std::string_view unit = "bytes=";
  const auto text = trimmed(*header);
  const auto dash = text.find('-');
  std::optional<std::uint64_t> first, last;
  if (text.starts_with(unit) && dash != std::string_view::npos) {
    first = parse_number(text.substr(unit.size(), dash - unit.size()), UINT64_MAX);
    last = parse_number(text.substr(dash + 1), UINT64_MAX);
  }
  if (!first || !last || *last < *first)
    throw error("InvalidArgument", "Write x-amz-copy-source-range as bytes=first-last.");
  if (*last >= size)
    throw error("InvalidRange", "The source has only " + std::to_string(size) + " bytes.");
  return {*first, *last - *first + 1};
}

}  // namespace

copy_source::copy_source(const context& c) : from_(c) {
  from_.where = source_named(trimmed(*find_header(c.request(), "x-amz-copy-source")));
  from_.meant = source_request(c.request());
  from_.judged.reset();
}

// Leaders are asked in every mode of the caches: a move is a copy and a delete, and would lose the
// newest bytes for good.
task<void> copy_source::open() {
  try {
    co_await find_bucket(from_, true);
  } catch (const failure& why) {
    if (!is_elsewhere(why)) throw;
    throw error("NotImplemented",
                "The source is in another region, and no region reads the objects of another: "
                "download it, and upload it again.");
  }
  std::vector<permission> wanted(1, permission_of(operation_named("GetObject"), where()));
  co_await expect_rights(from_, std::move(wanted));
  std::optional<failure> met;
  try {
    found_ = co_await resolve_object(from_, true);
  } catch (const failure& why) {
    met = why;
  }
  if (met && met->code == "MethodNotAllowed")
    throw error("InvalidRequest", "The source is a delete marker: name another version.");
  if (met) {
    met->headers.clear();
    auto shown = co_await hiding_absence(from_, std::move(*met));
    throw shown;
  }
  key_ = open_data_key(from_, record().encryption());
  const auto said = judge_read(from_.request(), record().etag(), record().modified_ms());
  if (said == verdict::go_on) co_return;
  auto failed = error("PreconditionFailed");
  failed.details.emplace_back("Condition",
                              "x-amz-copy-source-" + failed_condition(from_.request(), said));
  throw failed;
}

void copy_source::add_version(std::vector<http::header>& to) const {
  const auto before = to.size();
  add_version_id(to, from_, record().version());
  if (to.size() > before) to.back().name = "x-amz-copy-source-version-id";
}

task<void> copy_source::expect_tags_readable() {
  return expect_rights(from_, {permission_of(operation_named("GetObjectTagging"), where())});
}

void copy_source::begin() {
  const auto range = source_range(from_.request(), record().size());
  const auto most = from_.world.options().object_bytes_max;
  if (range.length > most)
    throw error("InvalidRequest",
                "Copy more than " + std::to_string(most) + " bytes in parts, by UploadPartCopy.");
  length_ = range.length;
  bytes_.emplace(from_, record(), key_, range);
}

task<std::string> copy_source::next() {
  const auto wanted = from_.world.options().piece_bytes;
  std::string piece;
  try {
    while (piece.size() < wanted && !bytes_->done()) {
      const auto more = co_await bytes_->next(wanted - piece.size());
      piece += *more;
    }
  } catch (const unreadable& lost) {
    // Replaced meanwhile: the client's next try copies the successor.
    throw lost.why == ec::not_found ? error("ServiceUnavailable") : error_of(lost.why);
  }
  digests.update(piece);
  if (piece.empty() && !std::exchange(ended_, true)) digests.prove();
  co_return piece;
}

}  // namespace dunlin::s3
