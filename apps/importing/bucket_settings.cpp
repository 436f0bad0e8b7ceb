#include "apps/importing/bucket_settings.hpp"

#include "actors/s3_gateway/cors.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/events/configuration.hpp"
#include "actors/s3_gateway/lifecycle_rules.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/website/configuration.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/classes/policy.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "messages/importing/protocol.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <pugixml.hpp>

#include <array>
#include <sstream>

namespace dunlin::importing {

namespace {

struct setting_kind {
  const char* name;
  const char* content;  ///< an XPath; the source has the setting if it selects anything
  bool is_late = false;
  bool guards_objects = false;  ///< objects must not arrive without it
};

/// In the order in which they are applied. The policy may deny the others, so it follows them.
constexpr auto setting_kinds = std::to_array<setting_kind>({
    {"versioning", "/*/Status", false, true},
    {"object-lock", "/*/ObjectLockEnabled", false, true},
    {"encryption", "//SSEAlgorithm", false, true},
    {"publicAccessBlock", "/*/*", false, true},
    {"tagging", "//Tag"},
    {"cors", "/*/CORSRule"},
    {"website", "/*/*"},
    {"policy", "", false, true},
    {"lifecycle", "/*/Rule", true},
    {"notification", "/*/*", true},
    {"logging", "/*/LoggingEnabled", true},
});

struct uncarried_kind {
  const char *name, *content, *why;
};
constexpr auto uncarried_kinds = std::to_array<uncarried_kind>({
    {"replication", "/*/Rule", "its replication rules name roles and buckets of the source"},
    {"acl", "//Grant[2]", "its ACL, like those of its objects, names accounts of the source"},
});

/// MinIO has no rules for buckets, and by default lets pages of all origins make all requests.
constexpr std::string_view cors_of_minio =
    "<CORSConfiguration><CORSRule><ID>as-in-minio</ID><AllowedOrigin>*</AllowedOrigin>"
    "<AllowedHeader>*</AllowedHeader><AllowedMethod>GET</AllowedMethod>"
    "<AllowedMethod>HEAD</AllowedMethod><AllowedMethod>PUT</AllowedMethod>"
    "<AllowedMethod>POST</AllowedMethod><AllowedMethod>DELETE</AllowedMethod>"
    "<ExposeHeader>ETag</ExposeHeader><ExposeHeader>*</ExposeHeader></CORSRule></"
    "CORSConfiguration>";

/// Throws `obstacle` if the cluster would refuse the setting.
void expect_accepted(const bucket_setting& one, const std::string& root,
                     const settings_wish& wish) try {
  const auto document = s3::read_xml(one.document, root);
  if (!document) throw obstacle{"it is too large"};
  if (one.name == "tagging") s3::read_tags(s3::child_of(*document, "TagSet"), s3::bucket_tags_max);
  if (one.name == "cors") s3::read_cors(*document);
  if (one.name == "website") s3::read_website(*document);
  if (one.name == "lifecycle") s3::read_lifecycle(*document);
  if (one.name == "logging")
    if (const std::string target(s3::child_of(*document, "LoggingEnabled").text_of("TargetBucket"));
        !wish.will_have(target))
      throw obstacle{fmt::format("this cluster will not have its target bucket {:?}", target)};
  if (one.name != "notification") return;
  const auto rules = s3::read_notifications(*document, wish.region, wish.policies.account);
  for (const auto& rule : rules.all())
    if (!wish.may_notify(rule.target()))
      throw obstacle{fmt::format("it needs a [[target]] with the name {:?} that allows the bucket",
                                 rule.target())};
} catch (const s3::failure& why) {
  throw obstacle{why.message};
}

/// The name is the last field of an ARN of AWS, and the one before in MinIO's.
std::string target_named_by(std::string arn) {
  if (arn.starts_with("arn:minio:")) arn.erase(arn.rfind(':'));
  auto name = plain_text::lower(arn.substr(arn.rfind(':') + 1));
  if (name == "_") return "default";
  std::ranges::replace_if(
      name, [](unsigned char letter) { return std::isalnum(letter) == 0; }, '-');
  return name;
}

class settings_reader {
public:
  settings_reader(source_bucket& from, const settings_wish& wish, report& to)
      : from_{from}, wish_{wish}, to_{to} {}

  /// Returns false if the source does not have the setting.
  bool load(const std::string& name, const char* content) {
    const auto text = from_.setting(name).value_or("");
    xml_.reset();
    if (!text.empty() && !xml_.load_buffer(text.data(), text.size()))
      throw obstacle{fmt::format("the source's setting {} is not XML", name)};
    return !xml_.select_node(content).node().empty();
  }

  std::string document_of(const setting_kind& kind) {
    const std::string name = kind.name;
    if (!load(name, kind.content)) return name == "cors" ? cors_without_rules() : "";
    // Ceph before 2024 has another name for it.
    if (name == "publicAccessBlock")
      xml_.document_element().set_name("PublicAccessBlockConfiguration");
    if (name == "versioning") adapt_versioning();
    if (name == "encryption") adapt_encryption();
    if (name == "tagging") adapt_tags();
    if (name == "lifecycle") adapt_lifecycle();
    if (name == "notification") adapt_notification();
    if (xml_.select_node(kind.content).node().empty()) return {};
    std::ostringstream text;
    xml_.save(text, "", pugi::format_raw | pugi::format_no_declaration);
    if (wish_.is_plan && !kind.guards_objects) validate({name, text.str()});
    return text.str();
  }

private:
  void validate(const bucket_setting& one) {
    try {
      expect_accepted(one, xml_.document_element().name(), wish_);
    } catch (const obstacle& met) {
      to_.leave_out(fmt::format("bucket {0}: its setting {1}: {2}; --without {1} accepts that",
                                from_.name(), one.name, met.what()));
    }
  }

  std::string cors_without_rules() {
    if (!from_.is_minio()) return {};
    note(from_.allows_all_origins()
             ? "it gets a CORS rule for all origins, which MinIO allows; --without cors omits it"
             : "MinIO allows only some origins; pages that use the bucket need a CORS rule here");
    return std::string(from_.allows_all_origins() ? cors_of_minio : "");
  }

  bool remove(const char* path) {
    auto found = xml_.select_nodes(path);
    found.sort(true);
    for (const auto& one : found)
      one.parent().remove_child(one.node());
    return !found.empty();
  }

  void note(std::string_view change) {
    if (wish_.is_plan) to_.say(fmt::format("bucket {}: {}", from_.name(), change));
  }

  void adapt_versioning() {
    if (remove("/*/ExcludedPrefixes | /*/ExcludeFolders[. = 'true']"))
      note("versioning will cover all keys, also those that MinIO excludes");
    remove("/*/*[not(self::Status)]");
  }

  void adapt_encryption() {
    const auto algorithm = xml_.select_node("//SSEAlgorithm").node();
    if (std::string_view(algorithm.child_value()) != "AES256")
      note("it gets SSE-S3 instead of the source's KMS key, unless it has a default here already");
    algorithm.text() = "AES256";
    remove("//KMSMasterKeyID | //BucketKeyEnabled");
  }

  void adapt_tags() {
    for (const auto& one : xml_.select_nodes("//Tag/Key[starts-with(., 'aws:')]")) {
      const std::string key = one.node().child_value(), own = "aws-" + key.substr(4);
      note(fmt::format("its tag {:?} becomes {:?}, because S3 reserves the prefix", key, own));
      one.node().text() = own.c_str();
    }
    // MinIO writes them in another order each time, which would look like a change.
    std::multimap<std::string, pugi::xml_node> all;
    for (const auto& one : xml_.select_nodes("//Tag"))
      all.emplace(one.node().child_value("Key"), one.node());
    for (const auto& [key, tag] : all)
      tag.parent().append_move(tag);
  }

  void adapt_lifecycle() {
    remove("/*/ExpiryUpdatedAt | //ExpiredObjectAllVersions[. = 'false']");
    if (remove("//ExpiredObjectAllVersions | //DelMarkerExpiration"))
      to_.leave_out(fmt::format(
          "bucket {}: MinIO's lifecycle actions ExpiredObjectAllVersions and DelMarkerExpiration",
          from_.name()));
    for (const auto& one :
         xml_.select_nodes("//NoncurrentVersionExpiration[not(NoncurrentDays > 0)]")) {
      note("versions beyond the number that a rule keeps expire after a day, instead of at once");
      one.node().remove_child("NoncurrentDays");
      one.node().prepend_child("NoncurrentDays").text() = 1;
    }
    // Only a rule with a Filter can keep a number of versions.
    for (const auto& one :
         xml_.select_nodes("//Rule[not(Filter) and (not(Prefix) or */NewerNoncurrentVersions)]"))
      one.node().append_child("Filter").append_move(one.node().child("Prefix"));
    for (const auto& one : xml_.select_nodes("//Transition | //NoncurrentVersionTransition")) {
      const std::string tier = one.node().child_value("StorageClass");
      if (classes::is_colder_tier(tier)) continue;
      to_.leave_out(fmt::format("bucket {}: a lifecycle transition to {:?}", from_.name(), tier));
      one.parent().remove_child(one.node());
    }
    remove(
        "/*/Rule[not(Expiration/* | NoncurrentVersionExpiration | Transition | "
        "NoncurrentVersionTransition | AbortIncompleteMultipartUpload)]");
  }

  void adapt_notification() {
    if (remove("//Event[starts-with(., 's3:ObjectAccessed:')]"))
      to_.say(fmt::format("bucket {}: reads cause no events here; the audit log can record them",
                          from_.name()));
    remove("/*/*[(Queue or Topic) and not(Event)]");
    for (const auto& one : xml_.select_nodes("/*/*/Queue | /*/*/Topic")) {
      const auto name = target_named_by(one.node().child_value());
      note(fmt::format("its events go to the [[target]] with the name {:?}", name));
      const auto* service = std::string_view(one.node().name()) == "Queue" ? "sqs" : "sns";
      one.node().text() =
          fmt::format("arn:aws:{}:{}:{}:{}", service, wish_.region, wish_.policies.account, name)
              .c_str();
    }
  }

  source_bucket& from_;
  const settings_wish& wish_;
  report& to_;
  pugi::xml_document xml_;
};

std::string digest_of(const bucket_setting& setting) {
  return setting.document.empty() ? "" : crypto::hex(crypto::sha256::of(setting.document));
}

std::string applied_digest(const Origin& origin, const std::string& name) {
  const auto found = std::ranges::find(origin.settings(), name, &Origin::Setting::name);
  return found == origin.settings().end() ? "" : found->sha256();
}

void store_origin(destination& cluster, const v1::BucketRecord& bucket, const Origin& origin) {
  SetOrigin wish;
  wish.set_bucket(bucket.name());
  wish.set_bucket_id(bucket.id());
  *wish.mutable_origin() = origin;
  const auto said = cluster.execute(backup::to_partition(0), protocol.command("", "", wish));
  if (said.status() != status::OK)
    throw obstacle{"cannot mark it as imported: the cluster answers " +
                   status::Status_Name(said.status())};
}

void set_quota(destination& cluster, const v1::BucketRecord& bucket, const std::string& bytes) {
  v1::Command mark;
  mark.mutable_change_bucket()->set_name(bucket.name());
  mark.mutable_change_bucket()->set_id(bucket.id());
  mark.mutable_change_bucket()->add_set()->set_kind(v1::BucketSetting::QUOTA);
  auto said = cluster.execute(backup::to_partition(0), mark).status();
  v1::Command limit;
  limit.mutable_set_quota()->set_bucket_id(bucket.id());
  limit.mutable_set_quota()->set_remove(bytes.empty());
  if (!bytes.empty()) limit.mutable_set_quota()->mutable_limits()->set_bytes(std::stoull(bytes));
  if (said == status::OK) said = status::TOO_MUCH_AT_ONCE;
  while (said == status::TOO_MUCH_AT_ONCE)
    said = cluster.execute(backup::to_bucket(bucket.id()), limit).status();
  if (said != status::OK) throw obstacle{"the cluster answers " + status::Status_Name(said)};
}

void apply_setting(const bucket_setting& one, const v1::BucketRecord& bucket, destination& cluster,
                   account& in) {
  if (one.name == "quota") return set_quota(cluster, bucket, one.document);
  // An import never weakens the encryption that the bucket has here.
  if (const auto rule = setting_of<v1::EncryptionRule>(bucket, v1::BucketSetting::ENCRYPTION);
      one.name == "encryption" && (one.document.empty() || (rule && rule->by_default())))
    return;
  if (!one.document.empty()) return in.put(bucket.name(), one.name, one.document);
  if (one.name == "notification")
    return in.put(bucket.name(), one.name, "<NotificationConfiguration/>");
  if (one.name == "logging") return in.put(bucket.name(), one.name, "<BucketLoggingStatus/>");
  if (one.name != "versioning" && one.name != "object-lock") in.remove(bucket.name(), one.name);
}

}  // namespace

std::vector<std::string> optional_settings() {
  std::vector<std::string> names;
  for (const auto& kind : setting_kinds)
    if (!kind.guards_objects) names.emplace_back(kind.name);
  for (const auto& kind : uncarried_kinds)
    names.emplace_back(kind.name);
  return names;
}

std::vector<bucket_setting> read_settings(source_bucket& from, const settings_wish& wish,
                                          policy_review& review, report& to) {
  settings_reader reader(from, wish, to);
  std::vector<bucket_setting> all;
  for (const auto& kind : setting_kinds) {
    if (wish.without.contains(kind.name)) continue;
    auto& one = all.emplace_back(bucket_setting{kind.name, {}, kind.is_late});
    if (one.name != "policy") {
      one.document = reader.document_of(kind);
    } else if (const auto json = from.setting(one.name)) {
      auto origin = wish.policies;
      origin.is_minio = from.is_minio();
      origin.bucket = from.name();
      one.document = review.translate("bucket/" + from.name(), *json, origin);
    }
  }
  if (wish.quota)
    all.push_back({"quota", *wish.quota > 0 ? std::to_string(*wish.quota) : "", true});
  for (const auto& kind : uncarried_kinds)
    if (!wish.without.contains(kind.name) && reader.load(kind.name, kind.content))
      to.leave_out(fmt::format("bucket {}: {}; accept this with --without {}", from.name(),
                               kind.why, kind.name));
  return all;
}

void apply_settings(const std::vector<bucket_setting>& all, bool late, const std::string& name,
                    destination& cluster, account& in, report& to) {
  const auto bucket = cluster.find_bucket(name);
  if (!bucket) throw obstacle{"it has been deleted in this cluster"};
  auto origin = origin_setting.of(*bucket).value_or(Origin());
  for (const auto& one : all) {
    if (one.is_late != late || digest_of(one) == applied_digest(origin, one.name)) continue;
    try {
      apply_setting(one, *bucket, cluster, in);
    } catch (const obstacle& met) {
      const auto why = fmt::format("its setting {} is refused: {}", one.name, met.what());
      if (std::ranges::any_of(setting_kinds, [&](const setting_kind& kind) {
            return kind.guards_objects && kind.name == one.name;
          }))
        throw obstacle{why};
      to.leave_out(fmt::format("bucket {}: {}", name, why));
      continue;
    }
    const auto held =
        std::ranges::find(*origin.mutable_settings(), one.name, &Origin::Setting::name);
    auto& applied = held == origin.mutable_settings()->end() ? *origin.add_settings() : *held;
    applied.set_name(one.name);
    applied.set_sha256(digest_of(one));
    store_origin(cluster, *bucket, origin);
  }
}

std::vector<std::string> unapplied_settings(const std::vector<bucket_setting>& all,
                                            const v1::BucketRecord& bucket) {
  const auto origin = origin_setting.of(bucket).value_or(Origin());
  std::vector<std::string> names;
  for (const auto& one : all)
    if (digest_of(one) != applied_digest(origin, one.name)) names.push_back(one.name);
  return names;
}

void mark_bucket(destination& cluster, const v1::BucketRecord& bucket, const std::string& source,
                 bool is_finished) {
  auto origin = origin_setting.of(bucket).value_or(Origin());
  if (origin.source() == source && origin.finished() == is_finished) return;
  origin.set_source(source);
  origin.set_finished(is_finished);
  store_origin(cluster, bucket, origin);
}

}  // namespace dunlin::importing
