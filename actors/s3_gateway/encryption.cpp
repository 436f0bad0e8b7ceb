#include "actors/s3_gateway/encryption.hpp"

#include "actors/s3_gateway/header_guard.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"

namespace dunlin::s3 {

namespace {

constexpr auto sse = "x-amz-server-side-encryption";
constexpr auto sse_algorithm = "x-amz-server-side-encryption-customer-algorithm";
constexpr auto sse_key = "x-amz-server-side-encryption-customer-key";
constexpr auto sse_key_md5 = "x-amz-server-side-encryption-customer-key-MD5";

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

bool asks_for_sealing(const http::request& request) {
  if (!find_header(request, sse)) return false;
  const auto word = header_text(request, sse);
  if (word.starts_with("aws:kms")) throw not_implemented("header", sse);
  if (word != "AES256") throw invalid_argument(sse, word, "The encryption method must be AES256.");
  return true;
}

}  // namespace

bool names_encryption(const http::request& request) {
  return find_header(request, sse) || find_header(request, sse_key);
}

void expect_sealing_key(const context& c) {
  if (c.world.options().sealing_keys.empty())
    throw error("NotImplemented",
                "This node has no key for x-amz-server-side-encryption: its operator must give it "
                "the cluster's file sealing-keys.");
}

data_key new_data_key(context& c) {
  const auto rule = setting_of<v1::EncryptionRule>(c.bucket, v1::BucketSetting::ENCRYPTION);
  auto wrapping = customer_key(c.request());
  const bool sealed = asks_for_sealing(c.request());
  if (sealed && !wrapping.empty())
    throw error("InvalidArgument", "Ask for the server's key or send your own, not both.");
  if (!wrapping.empty() && rule && rule->customer_keys_blocked())
    throw error("AccessDenied", "The bucket's encryption rule blocks SSE-C.");
  data_key made;
  if (wrapping.empty()) {
    if (!sealed && !(rule && rule->by_default())) return made;
    expect_sealing_key(c);
    wrapping = c.world.options().sealing_keys.front();
    made.stored.set_sealed_by(crypto::name_of_key(wrapping));
  }
  made.secret = c.world.random_bytes(crypto::key_bytes);
  made.stored.set_wrapped_key(crypto::wrap_key(wrapping, made.secret));
  made.stored.set_nonce(c.world.random_bytes(crypto::nonce_bytes));
  return made;
}

data_key open_data_key(const context& c, const v1::Encryption& stored, std::string_view wrong_key) {
  const auto given = customer_key(c.request());
  const bool needed = !stored.wrapped_key().empty() && stored.sealed_by().empty();
  if (needed == given.empty())
    throw error("InvalidRequest", needed ? "This is encrypted with a key of yours: send that key."
                                         : "This is not encrypted with a key of yours: send none.");
  if (stored.wrapped_key().empty()) return {};
  if (needed) {
    auto secret = crypto::unwrap_key(given, stored.wrapped_key());
    if (!secret) throw error(wrong_key, "This is encrypted with another key than you sent.");
    return {std::move(*secret), stored};
  }
  for (const auto& sealing : c.world.options().sealing_keys)
    if (crypto::name_of_key(sealing) == stored.sealed_by())
      if (auto secret = crypto::unwrap_key(sealing, stored.wrapped_key()))
        return {std::move(*secret), stored};
  throw error("ServiceUnavailable",
              "This node lacks the key that the object was sealed with: its operator must give it "
              "the file sealing-keys that the other nodes have.");
}

std::string etag_under(const data_key& key, const std::string& md5_hex) {
  if (!key.of_the_client()) return md5_hex;
  return crypto::hex(crypto::hmac_sha256(key.secret, md5_hex)).substr(0, md5_hex.size());
}

void add_encryption(std::vector<http::header>& to, const context& c, const v1::Encryption& stored) {
  if (stored.wrapped_key().empty()) return;
  const bool sealed = !stored.sealed_by().empty();
  to.push_back({sealed ? sse : sse_algorithm, "AES256"});
  if (const auto* md5 = find_header(c.request(), sse_key_md5); md5 && !sealed)
    to.push_back({sse_key_md5, *md5});
}

}  // namespace dunlin::s3
