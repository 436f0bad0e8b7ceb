// Removes what a walk lists.
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "actors/s3_gateway/xml.hpp"
#include "actors/walk_manager/order_work.hpp"
#include "messages/bucket_hash.hpp"
#include "messages/bucket_settings.hpp"
#include "runtime/files/calls.hpp"

#include <span>

namespace dunlin::walks {
namespace {

using row_list = std::vector<const v1::ListedObject*>;

bool fits_into_xml(const std::string& key) {
  return s3::valid_utf8(key) && plain_text::trimmed(key) == key && !key.contains("\xef\xbf") &&
         std::ranges::none_of(key, [](unsigned char letter) { return letter < ' '; });
}

bool is_gone(std::string_view code) {
  return code == "NoSuchKey" || code == "NoSuchVersion" || code == "NoSuchUpload";
}

class emptier {
public:
  explicit emptier(order_work& at)
      : at_(at),
        order_(at.order),
        has_versions_(find_setting(at.bucket, v1::BucketSetting::VERSIONS) != nullptr),
        holds_files_(files::is_file_bucket(at.bucket)) {}

  task<after_page> visit(page& read) {
    outcome made;
    for (const auto& one : read.listed.uploads())
      co_await abort(one, read.pacing, made);
    row_list old, current;
    for (const auto& one : read.listed.objects())
      if (!holds_files_ || !one.etag().empty())
        (one.noncurrent() ? old : current).push_back(&one);
      else if (!is_directory(one) || one.fingerprint() == 0 || !s3::valid_utf8(one.key()))
        leave(one, "S3 does not show it, so remove it through NFS", made);
    // The old versions go first, so that none of them becomes visible meanwhile.
    co_await remove(old, read.pacing, made);
    if (!read.ends_key && made.has_removed) co_return after_page::list_again;
    for (const auto* one : current)
      if (!read.ends_key || made.keys_left.contains(one->key()))
        if (one->delete_marker()) leave(*one, "it hides a version that is left", made);
    std::erase_if(current, [&](const auto* one) {
      return one->delete_marker() && made.keys_left.contains(one->key());
    });
    if (!old.empty() && !current.empty()) co_await read.pacing.rest();
    co_await remove(current, read.pacing, made);
    // A change of class gives an object a new tick too, so only a new listing can judge it.
    if (made.is_outdated) co_return after_page::list_again;
    at_.count_left(std::move(made.left));
    // A directory is listed only when it is empty.
    if (holds_files_) order_.set_pass_sum(order_.pass_sum() + made.sum);
    co_return after_page::go_on;
  }

private:
  struct outcome {
    std::vector<Progress::Left> left;
    std::set<std::string> keys_left;
    bool has_removed = false, is_outdated = false;
    std::uint64_t sum = 0;
  };

  bool is_directory(const v1::ListedObject& one) const {
    return holds_files_ && one.key().ends_with('/');
  }
  std::string version_of(const v1::ListedObject& one) const {
    if (!has_versions_) return {};
    return one.foreign_version().empty() ? s3::show_version(one.version()) : one.foreign_version();
  }

  /// A client may replace a null version after it was listed, so its deletion is conditional.
  std::uint64_t expected_tick(const v1::ListedObject& one) const {
    return one.version() == 0 && !is_directory(one) ? one.tick() : 0;
  }

  static void leave(const std::string& key, std::string version, const std::string& why,
                    outcome& to) {
    to.left.push_back(left_behind(key, std::move(version), why));
    to.keys_left.insert(key);
  }
  void leave(const v1::ListedObject& one, const std::string& why, outcome& to) const {
    leave(one.key(), version_of(one), why, to);
  }

  task<order_work::reply> send_deletion(const std::string& key, std::string query,
                                        std::uint64_t tick = 0) {
    root_calls::request request{"DELETE", at_.path_of(key) + query};
    if (tick != 0) request.headers.push_back(tick_condition(tick));
    auto reply = co_await at_.send(std::move(request));
    co_return is_gone(reply.code) ? order_work::reply() : reply;
  }

  task<void> abort(const v1::ListedUpload& one, pace& pacing, outcome& to) {
    std::string why = "the upload has begun after the order";
    if (!at_.is_newer(one.record().initiated_ms())) {
      const auto id = s3::show_upload_id(one.record().upload_id());
      why = (co_await send_deletion(one.key(), "?uploadId=" + id)).message;
      co_await pacing.rest();
    }
    auto& progress = *order_.mutable_progress();
    if (why.empty()) progress.set_aborted_uploads(progress.aborted_uploads() + 1);
    if (!why.empty()) leave(one.key(), "an upload", why, to);
  }

  task<void> remove(const row_list& all, pace& pacing, outcome& to) {
    row_list batched;
    for (const auto* one : all) {
      if (at_.is_newer(one->modified_ms()) && !is_directory(*one)) {
        leave(*one, "it was written after the order", to);
      } else if (fits_into_xml(one->key())) {
        batched.push_back(one);
      } else {
        const auto version = plain_text::percent_encoded(version_of(*one));
        const auto query = version.empty() ? "" : "?versionId=" + version;
        const auto reply = co_await send_deletion(one->key(), query, expected_tick(*one));
        if (reply.code == "PreconditionFailed") to.is_outdated = true;
        count(*one, reply.message, to);
        co_await pacing.rest();
      }
    }
    for (std::span rest(batched); !rest.empty();) {
      const auto batch = rest.first(std::min<std::size_t>(rest.size(), removals_at_once));
      co_await remove_batch(batch, to);
      rest = rest.subspan(batch.size());
      if (!rest.empty()) co_await pacing.rest();
    }
  }

  task<void> remove_batch(std::span<const v1::ListedObject*> batch, outcome& to) {
    s3::xml_writer xml;
    xml.open("Delete");
    xml.boolean("Quiet", true);
    for (const auto* one : batch) {
      xml.open("Object");
      xml.text("Key", one->key());
      if (has_versions_) xml.text("VersionId", version_of(*one));
      if (const auto tick = expected_tick(*one)) xml.text("DunlinTick", std::to_string(tick));
      xml.close();
    }
    xml.close();
    const auto reply = co_await at_.send({"POST", "/" + order_.bucket() + "?delete=", xml.take()});
    if (!reply.code.empty()) throw jobs::failure{reply.message, reply.code == "InternalError"};
    const auto result = s3::read_xml(reply.body, "DeleteResult", s3::xml_list_bytes_max);
    if (!result) throw jobs::failure{"the reply to a deletion cannot be read"};
    std::map<std::pair<std::string_view, std::string_view>, std::string_view> refused;
    for (const auto& one : result->children) {
      const auto code = one.text_of("Code");
      if (code == "InternalError" || code == "ServiceUnavailable" || code == "SlowDown")
        throw jobs::failure{std::string(one.text_of("Message"))};
      if (code == "PreconditionFailed") to.is_outdated = true;
      if (!is_gone(code))
        refused[{one.text_of("Key"), one.text_of("VersionId")}] =
            holds_files_ && code == "OperationAborted"
                ? std::string_view("it has a quota, or an NFS client denies writers")
                : one.text_of("Message");
    }
    for (const auto* one : batch) {
      const auto found = refused.find({one->key(), version_of(*one)});
      count(*one, found == refused.end() ? "" : std::string(found->second), to);
    }
  }

  /// Only the next pass shows whether a directory has gone.
  void count(const v1::ListedObject& one, std::string refusal, outcome& to) {
    to.sum += bucket_hash(one.key());
    if (refusal.empty() && is_directory(one)) refusal = "the directory is not empty";
    if (!refusal.empty()) return leave(one, refusal, to);
    to.has_removed = true;
    auto& progress = *order_.mutable_progress();
    progress.set_removed(progress.removed() + 1);
    progress.set_bytes(progress.bytes() + one.size());
  }

  order_work& at_;
  Order& order_;
  bool has_versions_, holds_files_;
};

}  // namespace

task<void> empty_some(order_work& at) {
  emptier remover(at);
  co_await at.walk({.with_all_entries = files::is_file_bucket(at.bucket)},
                   [&](page& read) { return remover.visit(read); });
}

}  // namespace dunlin::walks
