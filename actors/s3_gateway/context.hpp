/// CONTEXT: what a verb knows of its request, and the few steps that all verbs share.
#pragma once

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/guard.hpp"
#include "actors/s3_gateway/services.hpp"
#include "actors/s3_gateway/sigv4.hpp"
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/task.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/audit/record.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::files {
class Map;
}

namespace dunlin::s3 {

struct context {
  services& world;
  host_reading host{};
  target where{};
  target as_signed{};                    ///< a second look at the user proves the signature again
  std::optional<http::request> meant{};  ///< if that is not the request as it was sent
  claim proof{};                         ///< verified before a verb runs
  cache_answer signed_in{};              ///< whose access key it is, with the user
  std::optional<v1::Session> session{};  ///< of temporary keys
  std::string secret{};                  ///< that has signed
  std::string user{};                    ///< or role, as it is stored
  bool root_user = false;                ///< of its own account
  tenants::tenant_ptr tenant{};          ///< of the caller; null: it is anonymous
  const operation* what = &no_operation;
  v1::BucketRecord bucket{};  ///< of verbs on a bucket or object
  bool bucket_sure = false;   ///< its leader said so since the request came
  bool body_taken = false;    ///< some of the body's bytes are gone: the request cannot begin anew
  std::string body_kept{};    ///< what was read of a body that is kept instead (body.hpp)
  bool answered = false;      ///< the head went out: an error can only cut now
  /// The object whose tags or ACL have decided: no other may be served or changed.
  std::optional<cache_answer> judged{};
  bool replaces_only_judged = false;  ///< an ACL allows this write, but not over another's object
  bool has_key_denials = false;       ///< one of the caller's policies may deny a KMS key
  std::vector<http::header> cors{};   ///< for whatever is answered
  shared_world regions{};             ///< null: the cluster stands alone
  std::optional<bool> home_heard{};   ///< since the request came; none: it was not asked
  /// Goes with the command that stores a copy. `removes` is cleared when that has been done.
  std::optional<v1::CopySource> source{};
  std::int64_t as_of_ms = 0;  ///< the key means the object that the history has for this time
  /// Where the bytes are of the file that was resolved last.
  std::shared_ptr<const files::Map> file_map{};
  std::int64_t file_changed_ms = 0;  ///< that file's ctime, which no client can set back
  /// The audit record gets these. They must not hold secrets.
  std::vector<std::pair<std::string, std::string>> audit_details{};
  std::vector<audit::object_result> audit_objects{};
  std::string audit_caller{};   ///< names a caller who has not signed, such as "ldap:alice"
  std::string audit_account{};  ///< the account that may see the record of such a caller

  bool anonymous() const { return !signed_in.record; }
  std::string_view account() const { return accounts::of(user); }
  /// Buckets belong to an account's root user, and those of the first release to their makers.
  std::string_view bucket_account() const { return accounts::of(bucket.owner()); }
  /// Returns whether the caller has signed as a member of another account than the bucket's.
  bool is_foreign() const {
    return !anonymous() && what->on_a_bucket() && account() != bucket_account();
  }
  const http::request& request() const { return meant ? *meant : world.request(); }
  bool head_only() const { return world.request().method == "HEAD"; }
};

/// Asks; whatever is no answer is thrown. Statuses are the caller's.
task<v1::QueryReply> ask(context& c, v1::Route to, v1::PartitionQuery query);
task<v1::CommandReply> execute(context& c, v1::Route to, v1::Command command);
/// The same for the partition of the request's bucket.
inline task<v1::QueryReply> ask_bucket(context& c, v1::PartitionQuery query) {
  return ask(c, to_bucket(c.bucket.id()), std::move(query));
}
inline task<v1::CommandReply> execute_in_bucket(context& c, v1::Command command) {
  return execute(c, to_bucket(c.bucket.id()), std::move(command));
}
/// Also waits for a synchronous standby. Throws nothing.
task<result<v1::CommandReply>> send_command(context& c, v1::Route to, v1::Command command);

/// An upload of the object that is named, as its leader says: OK or NO_SUCH_UPLOAD.
task<v1::QueryReply> ask_upload(context& c, const std::string& upload_id);

/// Throws what a status other than OK means.
void expect_ok(v1::CommandReply::Status status);

/// What near caches say of an item of a type of messages/cache_types.hpp.
task<cache_answer> look_up(context& c, std::string_view type, std::string key);
/// What its leader says from now on. A "no" is given to a client only after this (decision 16);
/// throws SlowDown where the client has been given too many.
task<cache_answer> confirm(context& c, std::string_view type, std::string key);

/// Fills context::bucket. Throws InvalidBucketName, NoSuchBucket, and AccessDenied if the client
/// expected another owner; the latter two never for what only a cache said. And `elsewhere`
/// (regions.hpp). `sure`: as its leader
/// says from now on.
task<void> find_bucket(context& c, bool sure = false);

/// The same again, of its leader if it was not.
task<void> confirm_bucket(context& c);

/// After a partition answered as if the bucket were gone: whether context::bucket is what its name
/// means. False: it is another one by now, and in its place (O4): whether the user may what it
/// wants there has to be decided anew. Throws as find_bucket().
task<bool> still_the_bucket(context& c);

/// The whole answer.
task<void> answer(context& c, int status, std::vector<http::header> headers, std::string body);
task<void> answer_xml(context& c, std::string document, std::vector<http::header> headers);
inline task<void> answer_xml(context& c, std::string document) {
  return answer_xml(c, std::move(document), {});
}
inline task<void> answer_redirect(context& c, int status, const std::string& location) {
  return answer(c, status, {{"Location", location}}, {});
}
inline task<void> answer_status(context& c, int status) { return answer(c, status, {}, {}); }

/// The head of an answer whose body, of `length` bytes, follows by services::write_body.
/// `first` is its beginning, or all of it.
task<void> answer_head(context& c, int status, std::vector<http::header> headers,
                       std::uint64_t length, buffer first);

}  // namespace dunlin::s3
