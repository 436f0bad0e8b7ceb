#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/xml.hpp"
#include "messages/cache_types.hpp"
#include "runtime/kms/data_keys.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::uint64_t configuration_bytes_max = 64 * 1024;
constexpr std::size_t bucket_id_bytes = 16;

/// The body may be absent; the region that it asks for makes the bucket. Answers its tags.
v1::TagSet read_configuration(const context& c, const std::string& body) {
  v1::TagSet tags;
  if (body.empty()) return tags;
  const auto document = read_xml(body, "CreateBucketConfiguration");
  if (!document) throw error("MalformedXML");
  for (const auto& child : document->children) {
    if (child.name == "Tags") {
      *tags.mutable_tags() = read_tags(child, bucket_tags_max);
      continue;
    }
    if (child.name != "LocationConstraint")
      throw error("NotImplemented",
                  "CreateBucketConfiguration with " + child.name + " is not implemented");
    const auto wanted = trimmed(child.text);
    if (wanted.empty() || wanted == c.world.options().region) continue;
    // Clients name the region for which they sign.
    if (wanted == c.proof.region && regions_taken(c).is_alone()) continue;
    if (regions_taken(c).has(wanted)) throw elsewhere(std::string(wanted));
    throw error("IllegalLocationConstraintException",
                "The " + std::string(wanted) +
                    " location constraint is incompatible for the region specific endpoint this "
                    "request was sent to.");
  }
  return tags;
}

bool wants_lock(const http::request& request) {
  const auto word = lower(header_text(request, "x-amz-bucket-object-lock-enabled"));
  if (!word.empty() && word != "true" && word != "false")
    throw error("InvalidArgument", "x-amz-bucket-object-lock-enabled must be true or false.");
  return word == "true";
}

task<void> add_tags(context& c, const v1::TagSet& tags, v1::CreateBucket& to) {
  std::vector<permission> wanted(1, permission_for("s3:TagResource", c.where));
  co_await expect_rights(c, std::move(wanted));
  auto& setting = *to.add_settings();
  setting.set_kind(v1::BucketSetting::TAGS);
  setting.set_value(tags.SerializeAsString());
}

/// Before the bucket has its name, so that nobody ever writes to it unlocked.
task<void> add_lock(context& c, v1::CreateBucket& to) {
  std::vector<permission> wanted(1, permission_for("s3:PutBucketVersioning", c.where));
  wanted.push_back(permission_for("s3:PutBucketObjectLockConfiguration", c.where));
  co_await expect_rights(c, std::move(wanted));
  v1::BucketRules rules;
  rules.set_versioning(v1::BucketRules::ENABLED);
  rules.mutable_lock();
  co_await set_rules(c, to.id(), std::move(rules));
  to.add_settings()->set_kind(v1::BucketSetting::VERSIONS);
}

/// Of a row that waits for the home's word, be it this request's or that of an earlier try. The
/// node's cache has that row, and must look again.
task<bool> win_name(context& c, v1::BucketRecord bucket) {
  bucket_write write(c);
  co_await write.begin();
  std::optional<failure> met;
  bool granted = false;
  try {
    granted = co_await tell_home(c, envoy_wish::kind::claim, bucket);
  } catch (const failure& why) {
    met = why;
  }
  co_await write.end_lost();
  if (met) throw std::move(*met);
  if (!granted) co_return false;
  // Another who claimed for the same row may have been refused a moment earlier, and dropped it.
  const auto now = co_await c.world.look_up(cached::bucket, c.where.bucket, true);
  if (!now || !now->record || now->record->bucket().id() != bucket.id())
    throw error("ServiceUnavailable");
  co_return true;
}

void expect_own(const context& c, const v1::BucketRecord& bucket) {
  if (accounts::of(bucket.owner()) != c.account()) throw error("BucketAlreadyExists");
}

/// Another region has won the name a moment ago, perhaps for another account.
task<void> expect_own_winner(context& c) {
  c.home_heard.reset();
  co_await expect_home(c);
  const auto winner = co_await confirm(c, cached::bucket, c.where.bucket);
  if (!winner.record) throw error("OperationAborted");
  expect_own(c, winner.record->bucket());
}

}  // namespace

task<void> create_bucket(context& c) {
  if (!valid_bucket_name(c.where.bucket)) throw error("InvalidBucketName");
  if (!valid_new_bucket_name(c.where.bucket)) {
    // Some clients create their bucket before each upload, and it may be older than the rule.
    const auto existing = co_await confirm(c, cached::bucket, c.where.bucket);
    if (!existing.record)
      throw error(
          "InvalidBucketName",
          "A bucket name has no hyphen beside a dot, and none of the beginnings and endings "
          "that S3 reserves, such as xn-- and -s3alias.");
  }
  const auto& region = c.world.options().region;
  v1::TagSet tags;
  if (c.request().content_length != 0u) {
    const auto body = co_await read_all(c, configuration_bytes_max);
    tags = read_configuration(c, body);
  } else {
    expect_no_body(c);
  }
  co_await expect_home(c);
  v1::Command command;
  auto& body = *command.mutable_create_bucket();
  body.set_name(c.where.bucket);
  body.set_id(c.world.random_bytes(bucket_id_bytes));
  body.set_owner(accounts::root_of(c.account()));
  body.set_region(region);
  if (!tags.tags().empty()) co_await add_tags(c, tags, body);
  if (wants_lock(c.request())) co_await add_lock(c, body);
  const auto ownership = ownership_named(header_text(c.request(), "x-amz-object-ownership"));
  const bool plain = body.settings().empty() && !asks_for_grants(c.request());
  co_await add_acls(c, body);
  kms::add_default_encryption(c.world, body);
  const auto reply = co_await execute_on_bucket(c, std::move(command));
  if (reply.has_bucket()) expect_own(c, reply.bucket());
  const auto state = reply.bucket().state();
  bool taken = state == v1::BucketRecord::ELSEWHERE || state == v1::BucketRecord::DISPUTED;
  if (state == v1::BucketRecord::CLAIMING) {
    const bool won = co_await win_name(c, reply.bucket());
    taken = !won;
    if (taken) co_await expect_own_winner(c);
  }
  if (taken) throw error("BucketAlreadyOwnedByYou", "Another region has a bucket of this name.");
  // One of an earlier release belongs to its maker.
  const bool there = reply.status() == v1::CommandReply::BUCKET_ALREADY_OWNED ||
                     (reply.status() == v1::CommandReply::BUCKET_ALREADY_EXISTS &&
                      reply.bucket().owner() == c.user);
  // As S3 does it in us-east-1: making the account's bucket again is no error there, so a retry
  // after a lost answer succeeds. But who has asked for a lock must not believe that it has one.
  const bool same_ownership =
      !ownership || ownership == acls_of(reply.bucket()).value_or(v1::BucketAcls()).ownership();
  if (there && !(plain && same_ownership && region == "us-east-1"))
    throw error("BucketAlreadyOwnedByYou");
  if (!there) expect_ok(reply.status());
  std::vector<http::header> headers;
  headers.push_back({"Location", "/" + c.where.bucket});
  co_await answer(c, 200, std::move(headers), std::string());
}

}  // namespace dunlin::s3
