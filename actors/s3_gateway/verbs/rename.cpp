// RenameObject, and the step of a rewind. Both store a copy that keeps all that its source has.
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/copying.hpp"
#include "actors/s3_gateway/ending.hpp"
#include "actors/s3_gateway/removal.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "runtime/policy/arn.hpp"

namespace dunlin::s3 {

namespace {

constexpr std::size_t client_token_bytes_max = 64;

/// Returns a context whose request reads like a CopyObject of that key.
context as_copy_of(const context& c, const std::string& key, const std::string& version = {}) {
  if (c.anonymous()) throw error("AccessDenied");
  constexpr std::string_view condition = "x-amz-rename-source-";
  auto made = c;
  auto& headers = made.meant.emplace(c.request()).headers;
  std::erase_if(headers, [](const auto& one) { return lower(one.name) == "x-amz-storage-class"; });
  for (auto& one : headers)
    if (lower(one.name).starts_with(condition))
      one.name = "x-amz-copy-source-" + one.name.substr(condition.size());
  headers.push_back({"x-amz-copy-source", c.where.bucket + "/" + percent_encode(key, true) +
                                              (version.empty() ? "" : "?versionId=" + version)});
  return made;
}

/// The request gets the headers that would ask for such an object, so that policies can judge it.
void ask_for_the_same(context& c, const v1::ObjectRecord& source) {
  auto& headers = c.meant->headers;
  std::vector<http::header> added;
  add_encryption(added, c, source.encryption());
  if (source.encryption().has_kms() && !source.encryption().kms().bucket_key())
    added.push_back({"x-amz-server-side-encryption-bucket-key-enabled", "false"});
  if (!source.storage_class().empty())
    added.push_back({"x-amz-storage-class", source.storage_class()});
  if (acls_of(c.bucket) && is_public(source.acl())) added.push_back({"x-amz-acl", "public-read"});
  headers.insert(headers.begin(), added.begin(), added.end());
}

task<void> open_source(copy_source& source) try {
  co_await source.open();
} catch (const failure& why) {
  if (why.code != "InvalidRequest") throw;
  throw error(why.code,
              "The version is a delete marker, or has a client's key (SSE-C), which only "
              "CopyObject takes.");
}

task<v1::ObjectRecord> store_the_same(context& c, copy_source& source, v1::ObjectRecord copy) {
  const auto& from = source.record();
  ask_for_the_same(c, from);
  auto wanted = permissions_of(c);
  if (from.has_acl() && acls_of(c.bucket)) {
    expect_permitted(c, from.acl());
    wanted.push_back(permission_for("s3:PutObjectAcl", c.where));
  }
  co_await expect_rights(c, std::move(wanted));
  co_await take_tags(c, source, copy);
  if (from.has_acl()) *copy.mutable_acl() = from.acl();
  *copy.mutable_content_headers() = from.content_headers();
  *copy.mutable_user_metadata() = from.user_metadata();
  copy.set_storage_class(from.storage_class());
  // Not even the bucket's default changes it, or a rewind would never reach its goal.
  copy.set_etag(from.etag());
  data_key key;
  if (from.has_encryption()) key = co_await new_data_key(c);
  if (key) *copy.mutable_encryption() = key.stored;
  co_return co_await store_copy(c, source, std::move(copy), std::move(key),
                                write_precondition(c.request()));
}

/// Returns nothing if the key's object has another tick by now.
task<std::optional<v1::Removal>> remove_unchanged(context& c, const std::string& key,
                                                  std::uint64_t tick) {
  std::vector<removal_wish> one(1);
  one[0].set_key(key);
  one[0].mutable_precondition()->set_if_tick(tick);
  const auto done = co_await remove_all(c, one);
  if (!done || done->front().status() != v1::CommandReply::OK) co_return std::nullopt;
  co_return done->front();
}

/// Clients write KEY, /KEY or /BUCKET/KEY.
std::string renamed_key(const context& c) {
  auto key = form_decoded(header_text(c.request(), "x-amz-rename-source"));
  const auto bucket = "/" + c.where.bucket + "/";
  key.erase(0, key.starts_with(bucket) ? bucket.size() : key.starts_with('/') ? 1 : 0);
  return key.empty() ? c.where.key : key;
}

/// Returns whether an earlier attempt with this token has made the request's object.
task<bool> is_repeated(context& c, const std::string& token) try {
  if (token.empty()) co_return false;
  const auto found = co_await resolve_object(c, true);
  co_return found.record->object().rename_token() == token;
} catch (const failure& why) {
  if (why.code != "NoSuchKey") throw;
  co_return false;
}

failure changed_source(std::string_view outcome) {
  return error("ServiceUnavailable", "The source was changed meanwhile. " + std::string(outcome));
}

task<void> hide_object(context& c, std::uint64_t newest) {
  const auto rules = co_await rules_of_bucket(c);
  const auto found = co_await resolve_object(c, true);
  const auto& now = found.record->object();
  if (rules.versioning() != v1::BucketRules::ENABLED || now.version() != newest)
    throw error("PreconditionFailed");
  if (!co_await remove_unchanged(c, c.where.key, now.tick())) throw error("PreconditionFailed");
  co_await answer_status(c, 204);
}

task<void> revive_object(context& c) {
  auto copying = as_copy_of(c, c.where.key);
  const auto to = parse_number(c.where.value("to"), c.world.now_ms()).value_or(0);
  if (to == 0) throw invalid_argument("to", c.where.value("to"), "Give a time in the past.");
  copy_source source(copying, static_cast<std::int64_t>(to));
  try {
    co_await open_source(source);
  } catch (const failure& why) {
    if (why.code != "NoSuchVersion") throw;
    throw error(why.code, "The cluster's history does not reach that time.");
  }
  const auto copy = co_await store_the_same(copying, source, {});
  co_await answer(c, 200, written_headers(c, copy), {});
}

}  // namespace

task<void> rename_object(context& c) {
  const auto key = renamed_key(c);
  auto copying = as_copy_of(c, key);
  co_await expect_rights(c, {{"s3:DeleteObject", policy::object_arn(c.where.bucket, key)}});
  if (key == c.where.key) throw error("InvalidRequest", "Name another key in x-amz-rename-source.");
  v1::ObjectRecord copy;
  copy.set_rename_token(std::string(header_text(c.request(), "x-amz-client-token")));
  if (copy.rename_token().size() > client_token_bytes_max)
    throw invalid_argument("x-amz-client-token", "", "A token has at most 64 characters.");
  c.audit_details.emplace_back("renamed_from", key);
  copy_source source(copying);
  if (const auto met = co_await failure_of(open_source(source))) {
    if (met->code != "NoSuchKey" || !co_await is_repeated(c, copy.rename_token()))
      throw failure(*met);
    co_return co_await answer_status(c, 200);
  }
  copying.source = source.name();
  copying.source->set_removes(true);
  try {
    copy = co_await store_the_same(copying, source, std::move(copy));
  } catch (const failure& why) {
    if (why.code == "NoSuchVersion") throw changed_source("Nothing is renamed.");
    throw;
  }
  // The source lies in another partition. A crash at this point leaves both objects.
  if (copying.source->removes() && !co_await remove_unchanged(c, key, source.record().tick()))
    throw changed_source("It was copied, but it stays.");
  co_await answer(c, 200, written_headers(c, copy), {});
}

task<void> rewind_object(context& c) {
  if (c.where.find("to")) co_return co_await revive_object(c);
  const auto former = version_named(c.where);
  auto copying = as_copy_of(c, c.where.key, former ? show_version(former->id()) : "");
  if (!former) co_await expect_rights(c, {permission_for("s3:DeleteObject", c.where)});
  const auto newest = version_named(c.where, "over").value_or(v1::VersionId()).id();
  if (newest == 0) throw invalid_argument("over", "", "Name the key's newest version.");
  if (!former) co_return co_await hide_object(c, newest);
  copy_source source(copying);
  co_await open_source(source);
  copying.source = source.name();
  copying.source->set_over_version(newest);
  const auto copy = co_await store_the_same(copying, source, {});
  co_await answer(c, 200, written_headers(c, copy), {});
}

}  // namespace dunlin::s3
