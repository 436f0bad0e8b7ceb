// Access keys with a policy or an expiry of their own, and keys from another store
// (docs/decisions/0073).
#include "actors/management/limited_keys.hpp"

#include "actors/management/answer.hpp"
#include "actors/s3_gateway/sign_in.hpp"
#include "actors/s3_gateway/times.hpp"
#include "messages/cache_types.hpp"
#include "messages/key_limits.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/secret_sealer.hpp"
#include "runtime/policy/iso_time.hpp"

#include <utility>

namespace dunlin::iam {

namespace {

constexpr std::size_t given_key_bytes_max = 128, given_secret_bytes_min = 8,
                      given_secret_bytes_max = 160, time_bytes_max = 64, label_bytes_max = 1024;

std::string label_given(const call& at, std::string_view name) {
  auto label = at.find(name) ? text(at, name, label_bytes_max) : "";
  if (!s3::valid_utf8(label) ||
      std::ranges::any_of(label, [](char one) { return one >= 0 && one < ' '; }))
    throw error("ValidationError", "The " + std::string(name) + " must be one line of UTF-8.");
  return label;
}

v1::KeyLimits limits_given(const call& at) {
  v1::KeyLimits limits;
  limits.set_active(true);
  limits.set_name(label_given(at, "Name"));
  limits.set_description(label_given(at, "Description"));
  if (at.find("PolicyDocument")) limits.set_policy(policy_document(at));
  if (!at.find("Expiration")) return limits;
  const auto time = policy::parse_iso_time(text(at, "Expiration", time_bytes_max));
  if (time.value_or(0) <= 0)
    throw error("ValidationError", "The Expiration must be a time like 2030-01-31T12:00:00Z.");
  limits.set_expires_ms(*time);
  return limits;
}

task<void> store_key(call& at, v1::QueryReply user, v1::CreateAccessKey wanted) {
  if (user.user().root())
    throw error("ValidationError", "The root user cannot have such a key: create a user for it.");
  auto items = keys_of(user);
  items.push_back({cached::user, wanted.access_key()});
  auto what = "access key " + wanted.access_key() + " of " + spoken(wanted.user());
  v1::Command command;
  *command.mutable_create_access_key() = std::move(wanted);
  auto changing = change(at, std::move(command), std::move(items), std::move(what));
  const auto reply = co_await changing;
  at.xml.open("AccessKey");
  write_key(at.xml, reply.access_key());
}

task<void> create_limited_access_key(call& at) {
  v1::CreateAccessKey wanted;
  wanted.set_user(user_name(at, true));
  *wanted.mutable_limits() = limits_given(at);
  if (const auto end = wanted.limits().expires_ms(); end != 0 && end <= at.c.world.now_ms())
    throw error("ValidationError", "The Expiration is in the past.");
  wanted.set_access_key(new_access_key(at.c.world, "AKIA"));
  wanted.set_secret(new_secret(at.c.world));
  const auto user = co_await user_to_change(at, wanted.user());
  co_await store_key(at, user, wanted);
  at.xml.text("SecretAccessKey", wanted.secret());
  at.xml.close();
}

/// Without SecretAccessKey, a key that the user has keeps its secret.
v1::CreateAccessKey key_given(const call& at, const v1::AccessKeyRecord* held) {
  v1::CreateAccessKey wanted;
  wanted.set_user(user_name(at));
  wanted.set_access_key(checked_name(at, "AccessKeyId", given_key_bytes_max));
  wanted.set_secret(held && !at.find("SecretAccessKey")
                        ? s3::secret_of(at.c, *held)
                        : text(at, "SecretAccessKey", given_secret_bytes_max));
  if (wanted.secret().size() < given_secret_bytes_min ||
      !std::ranges::all_of(wanted.secret(), [](char one) { return one > ' ' && one <= '~'; }))
    throw error("ValidationError",
                "The SecretAccessKey must have 8 to 160 characters of ASCII, without blanks.");
  if (!crypto::sealed_by(wanted.secret()).empty())
    throw error("ValidationError",
                "The SecretAccessKey must not have the form of a sealed secret.");
  const auto is_inactive = flag(at, "Inactive");
  // Only a limited key can be created inactive, so that it never works for a moment.
  if (is_inactive || flag(at, "Limited") || at.find("PolicyDocument") || at.find("Expiration") ||
      at.find("Name") || at.find("Description")) {
    *wanted.mutable_limits() = limits_given(at);
    wanted.mutable_limits()->set_active(!is_inactive);
  }
  return wanted;
}

bool is_as_wanted(const call& at, const v1::AccessKeyRecord& held,
                  const v1::CreateAccessKey& wanted) {
  return held.has_limits() == wanted.has_limits() && held.revoked() == wanted.has_limits() &&
         held.limits().SerializeAsString() == wanted.limits().SerializeAsString() &&
         crypto::constant_time_equal(s3::secret_of(at.c, held), wanted.secret());
}

/// It can be repeated. It replaces a different key of that id and user, unless `Keep` is true.
task<void> import_access_key(call& at) {
  const auto keeps = flag(at, "Keep");
  const auto user = co_await user_with_policies(at, user_name(at));
  const auto& all = user.access_keys();
  const auto held = std::ranges::find(all, text(at, "AccessKeyId", given_key_bytes_max),
                                      &v1::AccessKeyRecord::access_key);
  const auto wanted = key_given(at, held == all.end() ? nullptr : &*held);
  if (held != all.end() && is_as_wanted(at, *held, wanted)) {
    at.xml.open("AccessKey");
    write_key(at.xml, *held);
  } else {
    if (held != all.end() && keeps)
      throw error("EntityAlreadyExists",
                  "The user has this key with another secret, policy, expiry or status. "
                  "dunlin key create --replace overwrites it.");
    if (held != all.end()) co_await delete_access_key(at);
    try {
      co_await store_key(at, user, wanted);
    } catch (failure& why) {
      if (why.code == "EntityAlreadyExists")
        why.message = "The access key id " + wanted.access_key() + " is taken. Choose another one.";
      throw;
    }
  }
  at.xml.close();
}

}  // namespace

void add_limited_key_actions(std::vector<action>& all) {
  all.push_back({"CreateLimitedAccessKey",
                 about::self,
                 create_limited_access_key,
                 {"UserName", "PolicyDocument", "Expiration", "Name", "Description"}});
  all.push_back({"ImportAccessKey",
                 about::holder,
                 import_access_key,
                 {"UserName", "AccessKeyId", "SecretAccessKey", "PolicyDocument", "Expiration",
                  "Name", "Description", "Limited", "Inactive", "Keep"}});
}

void expect_open_to_key(const call& at, const action& chosen) {
  if (at.c.anonymous() || !at.c.signed_in.record->user().key().has_limits()) return;
  // The key itself seals these sessions, so its limits hold for them too.
  if (chosen.name == "GetCallerIdentity" || chosen.name == "GetSessionToken" ||
      chosen.name == "GetFederationToken")
    return;
  throw error("AccessDenied",
              "A limited key, such as a service account, cannot call " + chosen.name + ".");
}

void write_limits(s3::xml_writer& xml, const v1::AccessKeyRecord& key) {
  if (!key.has_limits()) return;
  xml.boolean("Limited", true);
  if (!key.limits().name().empty()) xml.text("Name", key.limits().name());
  if (!key.limits().description().empty()) xml.text("Description", key.limits().description());
  if (const auto& policy = key.limits().policy(); !policy.empty())
    xml.text("PolicyDocument", s3::percent_encode(policy, false));
  if (const auto end = key.limits().expires_ms(); end != 0)
    xml.text("Expiration", s3::iso_time(end));
}

}  // namespace dunlin::iam
