#include "actors/s3_gateway/copy_source.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/audit/recording.hpp"
#include "actors/s3_gateway/ending.hpp"
#include "actors/s3_gateway/files/file_bucket.hpp"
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
  check_version_parameter(out);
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

v1::ObjectRecord copied_fields(const v1::ObjectRecord& source) {
  v1::ObjectRecord some;
  some.set_size(source.size());
  some.set_etag(source.etag());
  some.set_modified_ms(source.modified_ms());
  *some.mutable_tags() = source.tags();
  *some.mutable_content_headers() = source.content_headers();
  *some.mutable_user_metadata() = source.user_metadata();
  if (source.has_checksum()) some.mutable_checksum()->set_algorithm(source.checksum().algorithm());
  return some;
}

}  // namespace

copy_source::copy_source(const context& c, std::int64_t as_of_ms) : from_(c) {
  from_.as_of_ms = as_of_ms;
  from_.where = source_named(trimmed(*find_header(c.request(), "x-amz-copy-source")));
  from_.meant = source_request(c.request());
  from_.judged.reset();
  from_.bucket.Clear();
  from_.audit_details.clear();
}

task<void> copy_source::open() {
  auto opening = open_and_record(true);
  const auto met = co_await failure_of(std::move(opening));
  if (!met) co_return;
  if (!is_elsewhere(*met)) throw failure(*met);
  remote_.emplace(from_, met->message);
  co_await remote_->fetch();
}

task<void> copy_source::open_and_record(bool is_first_piece) {
  answer_facts facts;
  try {
    co_await open_here();
    facts.whole_bytes = record().size();
    facts.bytes_out = source_range(from_.request(), record().size()).length;
  } catch (const failure& why) {
    if (!is_elsewhere(why)) record_copy_read(from_, &why, facts);
    throw;
  }
  std::vector<http::header> version;
  add_version(version);
  if (!version.empty()) facts.version = version.front().value;
  if (is_first_piece) record_copy_read(from_, nullptr, facts);
}

// Leaders are asked in every mode of the caches: a move is a copy and a delete, and would lose the
// newest bytes for good.
task<void> copy_source::open_here() {
  co_await find_bucket(from_, true);
  std::vector<permission> wanted(1, permission_of(operation_named("GetObject"), where()));
  if (from_.as_of_ms != 0) wanted.push_back(permission_for("s3:GetObjectVersion", where()));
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
  key_ = co_await open_data_key(from_, record().encryption());
  const auto said =
      judge_read(from_.request(), record().etag(), record().modified_ms(), from_.file_changed_ms);
  if (said == verdict::go_on) co_return;
  auto failed = error("PreconditionFailed");
  failed.details.emplace_back("Condition",
                              "x-amz-copy-source-" + failed_condition(from_.request(), said));
  throw failed;
}

void copy_source::add_version(std::vector<http::header>& to) const {
  const auto before = to.size();
  if (!remote_)
    add_version_id(to, from_, record());
  else if (const auto& id = remote_->piece().version_id(); !id.empty())
    to.push_back({"", id});
  if (to.size() > before) to.back().name = "x-amz-copy-source-version-id";
}

task<void> copy_source::expect_tags_readable() {
  if (remote_ && remote_->piece().has_refusal_of_tags())
    throw to_failure(remote_->piece().refusal_of_tags());
  std::vector<permission> wanted(1, permission_of(operation_named("GetObjectTagging"), where()));
  if (!remote_) co_await expect_rights(from_, std::move(wanted));
}

bool copy_source::is_beside(const context& c) const {
  return !remote_ && from_.bucket.id() == c.bucket.id() && !holds_files(from_) && !holds_files(c);
}

v1::CopySource copy_source::name() const {
  v1::CopySource made;
  made.set_key(where().key);
  made.mutable_version()->set_id(record().version());
  made.set_tick(record().tick());
  made.set_as_of_ms(from_.as_of_ms);
  return made;
}

task<std::optional<v1::PartRecord>> copy_source::whole_part() try {
  const auto range = source_range(from_.request(), record().size());
  v1::PartRecord part;
  if (record().parts().empty()) {
    part.set_size(record().size());
    part.set_etag(record().etag());
    *part.mutable_checksum() = record().checksum();
  } else {
    part_cursor parts(from_, record());
    co_await parts.advance_to_byte(range.offset);
    if (parts.range().offset == range.offset) part = parts.part();
  }
  if (part.size() != range.length) co_return std::nullopt;
  co_return part;
} catch (const unreadable&) {
  co_return std::nullopt;
}

void copy_source::begin(std::uint64_t skipped) {
  const auto range = source_range(from_.request(), record().size());
  const auto most = from_.world.options().object_bytes_max;
  if (range.length > most)
    throw error("InvalidRequest",
                "Copy more than " + std::to_string(most) + " bytes in parts, by UploadPartCopy.");
  length_ = range.length;
  skipped = std::min(skipped, length_);
  if (!remote_)
    bytes_.emplace(from_, record(), key_, byte_range{range.offset + skipped, length_ - skipped});
}

task<std::string> copy_source::read(std::size_t wanted) {
  std::string piece;
  while (remote_ && piece.size() < wanted && !remote_->done()) {
    const auto more = co_await remote_->next(wanted - piece.size());
    piece += more;
  }
  try {
    while (bytes_ && piece.size() < wanted && !bytes_->done()) {
      const auto more = co_await bytes_->next(
          std::min<std::size_t>(wanted - piece.size(), from_.world.options().piece_bytes));
      piece += *more;
    }
  } catch (const unreadable& lost) {
    if (lost.why == ec::not_found && from_.as_of_ms != 0)
      throw error("InvalidObjectState", "The history no longer has its bytes.");
    // Replaced meanwhile: the client's next try copies the successor.
    throw lost.why == ec::not_found ? error("ServiceUnavailable") : error_of(lost.why);
  }
  co_return piece;
}

task<buffer> copy_source::next() {
  auto bytes = co_await read(from_.world.options().piece_bytes);
  buffer piece = std::make_shared<const std::string>(std::move(bytes));
  co_await digests.add(from_.world, piece);
  if (piece->empty() && !std::exchange(ended_, true)) digests.prove();
  co_return piece;
}

task<v1::CopyPiece> copy_source::read_piece(std::uint64_t offset) {
  co_await open_and_record(offset == 0);
  v1::CopyPiece piece;
  *piece.mutable_record() = copied_fields(record());
  if (offset == 0 && !record().tags().empty()) {
    auto judging = expect_tags_readable();
    const auto met = co_await failure_of(std::move(judging));
    if (met) *piece.mutable_refusal_of_tags() = to_refusal(*met);
  }
  std::vector<http::header> version;
  add_version(version);
  if (!version.empty()) piece.set_version_id(version.front().value);
  begin(offset);
  piece.set_length(length_);
  auto data = co_await read(remote_source::piece_bytes);
  piece.set_data(std::move(data));
  co_return piece;
}

task<void> answer_copy_read(context& c, std::uint64_t offset) {
  if (!find_header(c.request(), "x-amz-copy-source")) throw error("InvalidRequest");
  copy_source source(c);
  v1::CopyPiece piece;
  try {
    piece = co_await source.read_piece(offset);
  } catch (const failure& why) {
    *piece.mutable_refusal() = to_refusal(is_elsewhere(why) ? error("ServiceUnavailable") : why);
  }
  auto answering = answer(c, 200, {}, piece.SerializeAsString());
  std::string().swap(*piece.mutable_data());
  co_await std::move(answering);
}

}  // namespace dunlin::s3
