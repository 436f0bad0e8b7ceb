#include "actors/s3_gateway/files/snapshot_keys.hpp"

#include "messages/files/snapshots.hpp"
#include "runtime/policy/arn.hpp"

namespace dunlin::s3 {

namespace {

constexpr std::string_view snapshots_prefix = ".snapshot/";

bool lists_keys(const permission& wanted) {
  return wanted.action == "s3:ListBucket" || wanted.action == "s3:ListBucketVersions";
}

/// Returns the key or the prefix that the permission is about.
std::string_view key_wanted(const context& c, const permission& wanted) {
  if (lists_keys(wanted)) {
    const auto given = std::ranges::find(wanted.facts, "s3:prefix", &policy::fact::key);
    const auto* prefix = given != wanted.facts.end() ? &given->value : c.where.find("prefix");
    return prefix ? std::string_view(*prefix) : std::string_view();
  }
  const auto objects = policy::object_arn(c.where.bucket, "");
  return wanted.resource.starts_with(objects)
             ? std::string_view(wanted.resource).substr(objects.size())
             : std::string_view();
}

std::optional<snapshot_key> snapshot_key_wanted(const context& c, const permission& wanted) {
  return files::is_file_bucket(c.bucket) ? snapshot_key_of(c, key_wanted(c, wanted)) : std::nullopt;
}

}  // namespace

std::optional<snapshot_key> snapshot_key_of(const context& c, std::string_view key) {
  if (!key.starts_with(snapshots_prefix) || !files::settings_of(c.bucket).snapshots().taken())
    return std::nullopt;
  key.remove_prefix(snapshots_prefix.size());
  const auto name = key.substr(0, key.find('/'));
  return snapshot_key{std::string(name),
                      std::string(key.substr(std::min(name.size() + 1, key.size())))};
}

std::string snapshot_top_of(const context& c, std::string_view folder) {
  const auto key = snapshot_key_of(c, folder);
  return key && !key->name.empty() ? std::string(snapshots_prefix) + key->name + '/' : "";
}

bool may_lack_snapshots(const context& c, const std::vector<permission>& wanted) {
  return !c.bucket_sure && files::is_file_bucket(c.bucket) &&
         std::ranges::any_of(wanted, [&](const permission& one) {
           const auto key = key_wanted(c, one);
           return key.starts_with(snapshots_prefix) && !snapshot_key_of(c, key);
         });
}

std::optional<bool> judge_snapshot(const context& c, const policy::grounds& on,
                                   const permission& wanted) {
  const auto key = snapshot_key_wanted(c, wanted);
  if (!key) return std::nullopt;
  const auto lists = lists_keys(wanted);
  if (!lists && !wanted.action.starts_with("s3:GetObject")) return false;
  auto live = wanted;
  if (lists) {
    std::erase_if(live.facts, [](const policy::fact& one) { return one.key == "s3:prefix"; });
    live.facts.push_back({"s3:prefix", key->path});
  } else {
    live.resource = policy::object_arn(c.where.bucket, key->path);
  }
  const std::string_view actions[]{wanted.action, lists ? "s3:ListBucket" : "s3:GetObject",
                                   lists ? "s3:ListBucketVersions" : "s3:GetObjectVersion"};
  return std::ranges::all_of(actions, [&](std::string_view action) {
    live.action = action;
    return policies_allow(c, on, live) &&
           !policies_deny(c, on, {action, wanted.resource, wanted.facts});
  });
}

std::string snapshot_refusal(const context& c, const permission& wanted) {
  if (!snapshot_key_wanted(c, wanted)) return {};
  if (lists_keys(wanted))
    return ": a snapshot needs s3:ListBucket and s3:ListBucketVersions for the live prefix";
  return wanted.action.starts_with("s3:GetObject")
             ? ": a snapshot needs s3:GetObject and s3:GetObjectVersion on the live key"
             : ": a snapshot cannot be changed";
}

}  // namespace dunlin::s3
