#include "actors/s3_gateway/encryption.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/audit/access_lines.hpp"
#include "actors/s3_gateway/header_guard.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/kms/data_keys.hpp"
#include "runtime/kms/keyring.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::s3 {

namespace {

constexpr auto sse = "x-amz-server-side-encryption";
constexpr auto sse_algorithm = "x-amz-server-side-encryption-customer-algorithm";
constexpr auto sse_key = "x-amz-server-side-encryption-customer-key";
constexpr auto sse_key_md5 = "x-amz-server-side-encryption-customer-key-MD5";
constexpr auto sse_kms_key = "x-amz-server-side-encryption-aws-kms-key-id";
constexpr auto sse_context = "x-amz-server-side-encryption-context";
constexpr auto sse_bucket_key = "x-amz-server-side-encryption-bucket-key-enabled";
constexpr std::size_t context_header_bytes_max = 2048;

/// Raw; empty: the request has none.
std::string customer_key(const http::request& request) {
  if (!find_header(request, sse_algorithm) && !find_header(request, sse_key) &&
      !find_header(request, sse_key_md5))
    return {};
  const auto algorithm = header_text(request, sse_algorithm);
  if (!algorithm.empty() && algorithm != "AES256") throw error("InvalidEncryptionAlgorithmError");
  auto key = crypto::from_base64(header_text(request, sse_key));
  if (algorithm.empty() || !key || key->size() != crypto::key_bytes ||
      header_text(request, sse_key_md5) != crypto::base64(crypto::md5::of(*key)))
    throw error("InvalidArgument",
                "With a key of your own send the algorithm AES256, the key's 32 bytes in base64, "
                "and their MD5 in base64.");
  return std::move(*key);
}

failure error_of_keys(const kms::failure& met) {
  auto sentence = met.why + ".";
  sentence.front() = static_cast<char>(std::toupper(sentence.front()));
  switch (met.cause) {
    case kms::reason::no_such_key: return error("KMS.NotFoundException", sentence);
    case kms::reason::disabled: return error("KMS.DisabledException", sentence);
    case kms::reason::rejected: return error("KMS.KMSInvalidStateException", sentence);
    case kms::reason::no_sealing_key: return error("ServiceUnavailable", sentence);
    case kms::reason::unavailable: break;
  }
  // The details name the operator's files and paths, so only the status shows them.
  return error("ServiceUnavailable", "The key service is not available. Try again later.");
}

v1::EncryptionRule encryption_rule_of(const context& c) {
  return setting_of<v1::EncryptionRule>(c.bucket, v1::BucketSetting::ENCRYPTION)
      .value_or(v1::EncryptionRule());
}

kms::wish kms_wish_in(const context& c, const v1::EncryptionRule& rule) {
  const auto& request = c.request();
  const auto bucket_key = lower(header_text(request, sse_bucket_key));
  if (!bucket_key.empty() && bucket_key != "true" && bucket_key != "false")
    throw invalid_argument(sse_bucket_key, bucket_key, "Send true or false.");
  // As in S3, a request that asks for aws:kms without a key gets the account's default key.
  auto wanted = kms::wish_for(
      c.bucket, find_header(request, sse) ? header_text(request, sse_kms_key) : rule.kms_key_id(),
      bucket_key.empty() ? rule.bucket_key() : bucket_key == "true");
  if (const auto text = header_text(request, sse_context); !text.empty()) {
    const auto parsed =
        text.size() <= context_header_bytes_max ? kms::parse_context(text) : std::nullopt;
    if (!parsed)
      throw invalid_argument(sse_context, "",
                             "The encryption context must be a JSON object whose values are texts, "
                             "in at most 2048 bytes of base64.");
    if (*parsed != "{}") wanted.context = *parsed;
  }
  return wanted;
}

/// Returns how the server is to wrap the key, or nothing if it is not to.
std::optional<kms::wish> wish_in(const context& c, bool has_customer_key) {
  const auto& request = c.request();
  const auto rule = encryption_rule_of(c);
  const auto is_asked = find_header(request, sse) != nullptr;
  const auto word = header_text(request, sse);
  if (word == "aws:kms:dsse") throw not_implemented("header", sse);
  if (is_asked && word != "AES256" && word != "aws:kms")
    throw invalid_argument(sse, word, "The encryption method must be AES256 or aws:kms.");
  if (is_asked && has_customer_key)
    throw error("InvalidArgument", "Ask for the server's key or send your own, not both.");
  if (has_customer_key && rule.customer_keys_blocked())
    throw error("AccessDenied", "The bucket's encryption rule blocks SSE-C.");
  const auto uses_kms = is_asked ? word == "aws:kms" : !has_customer_key && rule.kms();
  if ((!header_text(request, sse_kms_key).empty() && word != "aws:kms") ||
      (!header_text(request, sse_context).empty() && !uses_kms))
    throw invalid_argument(sse, word,
                           "A KMS key or context needs x-amz-server-side-encryption: aws:kms.");
  if (uses_kms) return kms_wish_in(c, rule);
  if (is_asked || (rule.by_default() && !has_customer_key)) return kms::wish();
  return {};
}

void expect_sealing_key(const context& c, const kms::wish& wanted) {
  const auto* keys = c.world.keys();
  if (!keys || (keys->sealing_keys.empty() && !(wanted.key && keys->uses_vault())))
    throw error("NotImplemented",
                "This node has no key for x-amz-server-side-encryption: its operator must give it "
                "the cluster's file sealing-keys.");
}

/// The right to the object includes that to its key, unless a policy denies the action.
task<void> begin_to_use(context& c, std::string_view action, kms::key_name key) {
  const auto& region = c.world.options().region;
  std::erase_if(c.audit_details, [](const auto& one) { return one.first == "kms_key"; });
  c.audit_details.emplace_back("kms_key", kms::arn_of(key, region));
  if (c.anonymous() && !is_log_delivery(c.request()))
    throw error("InvalidArgument", "SSE-KMS needs a signed request.");
  if (!c.has_key_denials) co_return;
  permission wanted{action, kms::arn_of(key, region)};
  wanted.facts.push_back({"kms:viaservice", "s3." + region + ".amazonaws.com"});
  co_await expect_not_denied(c, wanted);
}

std::string kms_arn_of(const context& c, const v1::Encryption& stored) {
  return kms::arn_of({stored.kms().account(), stored.kms().key()}, c.world.options().region);
}

}  // namespace

void expect_confidential_keys(const context& c) {
  constexpr auto source_key = "x-amz-copy-source-server-side-encryption-customer-key";
  if ((find_header(c.request(), sse_key) || find_header(c.request(), source_key)) &&
      !is_confidential(c.world.request()))
    throw error("InvalidArgument", plain_http_refusal("An SSE-C key") + " SSE-S3 needs no TLS.");
}

bool names_encryption(const http::request& request) {
  return find_header(request, sse) || find_header(request, sse_key);
}

bool wants_encryption(const context& c) {
  return names_encryption(c.request()) || find_header(c.request(), sse_algorithm) ||
         find_header(c.request(), sse_key_md5) || find_header(c.request(), sse_kms_key) ||
         find_header(c.request(), sse_context) || encryption_rule_of(c).by_default();
}

task<data_key> new_data_key(context& c) {
  const auto wrapping = customer_key(c.request());
  try {
    if (auto wanted = wish_in(c, !wrapping.empty())) {
      if (wanted->key) co_await begin_to_use(c, "kms:GenerateDataKey", *wanted->key);
      expect_sealing_key(c, *wanted);
      auto making = kms::new_data_key(c.world, std::move(*wanted));
      auto made = co_await making;
      co_return data_key{std::move(made.secret), std::move(made.stored)};
    }
  } catch (const kms::failure& met) {
    if (!planted<"plain_while_vault_is_down">() || met.cause != kms::reason::unavailable)
      throw error_of_keys(met);
  }
  data_key made;
  if (wrapping.empty()) co_return made;
  made.secret = c.world.random_bytes(crypto::key_bytes);
  made.stored.set_wrapped_key(crypto::wrap_key(wrapping, made.secret));
  made.stored.set_nonce(c.world.random_bytes(crypto::nonce_bytes));
  co_return made;
}

task<data_key> open_data_key(context& c, const v1::Encryption& stored, std::string_view wrong_key) {
  const auto given = customer_key(c.request());
  const bool needed = !stored.wrapped_key().empty() && stored.sealed_by().empty();
  if (needed == given.empty())
    throw error("InvalidRequest",
                needed ? "This is encrypted with a client's key (SSE-C): send that key."
                       : "This is not encrypted with a key of yours: send none.");
  if (stored.wrapped_key().empty()) co_return data_key();
  if (needed) {
    auto secret = crypto::unwrap_key(given, stored.wrapped_key());
    if (!secret) throw error(wrong_key, "This is encrypted with another key than you sent.");
    co_return data_key{std::move(*secret), stored};
  }
  if (stored.has_kms()) {
    auto judging = begin_to_use(c, "kms:Decrypt", {stored.kms().account(), stored.kms().key()});
    co_await judging;
  }
  try {
    auto secret = co_await kms::open_data_key(c.world, stored);
    co_return data_key{std::move(secret), stored};
  } catch (const kms::failure& met) {
    throw error_of_keys(met);
  }
}

std::string etag_under(const data_key& key, const std::string& md5_hex) {
  if (!key.of_the_client()) return md5_hex;
  return crypto::hex(crypto::hmac_sha256(key.secret, md5_hex)).substr(0, md5_hex.size());
}

void add_encryption(std::vector<http::header>& to, const context& c, const v1::Encryption& stored) {
  if (stored.wrapped_key().empty()) return;
  if (stored.has_kms()) {
    to.push_back({sse, "aws:kms"});
    to.push_back({sse_kms_key, kms_arn_of(c, stored)});
    if (stored.kms().bucket_key()) to.push_back({sse_bucket_key, "true"});
    if (!stored.kms().context().empty() && c.what->describes_object())
      to.push_back({sse_context, crypto::base64(stored.kms().context())});
    return;
  }
  const bool sealed = !stored.sealed_by().empty();
  to.push_back({sealed ? sse : sse_algorithm, "AES256"});
  if (const auto* md5 = find_header(c.request(), sse_key_md5); md5 && !sealed)
    to.push_back({sse_key_md5, *md5});
}

task<void> expect_usable_rule(context& c, const v1::EncryptionRule& rule) {
  if (!rule.by_default()) co_return;
  try {
    const auto wanted =
        rule.kms() ? kms::wish_for(c.bucket, rule.kms_key_id(), false) : kms::wish();
    expect_sealing_key(c, wanted);
    if (wanted.key) co_await kms::expect_usable(c.world, *wanted.key);
  } catch (const kms::failure& met) {
    throw error_of_keys(met);
  }
}

std::string kms_arn_for_policy(const context& c, const std::string& key_id) {
  const auto key = kms::parse_key_id(key_id, c.bucket_account());
  return key ? kms::arn_of(*key, c.world.options().region) : key_id;
}

task<std::vector<std::string>> usable_kms_keys(context& c) {
  constexpr std::uint32_t names_max = 200;
  const auto start = kms::row_of({std::string(c.bucket_account()), ""});
  v1::PartitionQuery query;
  query.mutable_list_users()->set_after(start);
  query.mutable_list_users()->set_items_max(names_max);
  auto asking = ask(c, to_root(), std::move(query));
  const auto found = co_await asking;
  std::vector<std::string> all(1, std::string(kms::default_key));
  for (const auto& row : found.users()) {
    if (!row.name().starts_with(start)) break;
    const auto name = row.name().substr(start.size());
    std::erase(all, name);
    if (kms::state_in(row.particulars()).is_enabled) all.push_back(name);
  }
  co_return all;
}

}  // namespace dunlin::s3
