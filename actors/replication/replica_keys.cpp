#include "actors/replication/replica_keys.hpp"

#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/disk/crc32c.hpp"

#include <fmt/format.h>

namespace dunlin::replication {

static std::string nonce_of_part(const std::string& key, std::uint32_t number) {
  return crypto::hmac_sha256(key, fmt::format("nonce {}", number)).substr(0, crypto::nonce_bytes);
}

/// Parts that were sent under another key, or under none, thus belong to another upload.
static std::string upload_under(const std::string& key, const std::string& upload_id) {
  return crypto::hmac_sha256(key, "upload " + upload_id).substr(0, upload_id.size());
}

std::string derive_replica_key(std::string_view seed, const std::string& source_id,
                               const Parcel& of) {
  const auto& version = of.entries(0).version();
  return crypto::hmac_sha256(seed, source_id + version.upload_id() + version.etag() + of.key());
}

std::string encrypt_entry(Entry& entry, const std::string& key) {
  auto nonce = nonce_of_part(key, entry.part().number());
  if (entry.has_part()) {
    entry.set_id(upload_under(key, entry.id()));
    entry.mutable_part()->set_nonce(nonce);
    return nonce;
  }
  auto& version = *entry.mutable_version();
  version.set_upload_id(upload_under(key, version.upload_id()));
  version.mutable_encryption()->set_wrapped_key(key);
  version.mutable_encryption()->set_sealed_by(std::string(sealed_by_destination));
  version.mutable_encryption()->set_nonce(nonce);
  if (version.has_body()) {
    auto& body = *version.mutable_body();
    crypto::apply_keystream(key, nonce, 0, *body.mutable_bytes());
    body.set_crc32c(crc32c(body.bytes()));
  }
  return nonce;
}

}  // namespace dunlin::replication
