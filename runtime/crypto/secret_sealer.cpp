#include "runtime/crypto/secret_sealer.hpp"

#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"

#include <algorithm>

namespace dunlin::crypto {

namespace {

// The text is "sealed:NAME:BASE64". The wrapped bytes are a digest of the label, then the secret.
constexpr std::string_view sealed_mark = "sealed:";
constexpr std::size_t key_name_digits = 16, label_digest_bytes = 8;
constexpr std::size_t sealed_head_bytes = sealed_mark.size() + key_name_digits + 1;

std::string digest_of_label(std::string_view label) {
  return sha256::of(label).substr(0, label_digest_bytes);
}

}  // namespace

std::string_view sealed_by(std::string_view text) {
  if (text.size() <= sealed_head_bytes || !text.starts_with(sealed_mark) ||
      text[sealed_head_bytes - 1] != ':')
    return {};
  const auto name = text.substr(sealed_mark.size(), key_name_digits);
  return name.find_first_not_of("0123456789abcdef") == std::string_view::npos ? name
                                                                              : std::string_view();
}

secret_sealer::secret_sealer(std::vector<std::string> sealing_keys)
    : keys_(std::move(sealing_keys)) {
  for (const auto& key : keys_)
    names_.push_back(hex(name_of_key(key)));
}

void secret_sealer::add_fallback(std::string label, std::string secret) {
  fallback_label_ = std::move(label);
  fallback_secret_ = std::move(secret);
}

bool secret_sealer::has_key(std::string_view name) const {
  return std::ranges::find(names_, name) != names_.end();
}

std::string secret_sealer::seal(std::string_view label, std::string_view secret) const {
  DUNLIN_ASSERT(has_keys());
  return std::string(sealed_mark) + names_.front() + ":" +
         base64(wrap_bytes(keys_.front(), digest_of_label(label).append(secret)));
}

std::optional<std::string> secret_sealer::open(std::string_view label,
                                               std::string_view text) const {
  const auto name = sealed_by(text);
  if (name.empty()) return std::string(text);
  const auto found = std::ranges::find(names_, name);
  if (found == names_.end())
    return !label.empty() && label == fallback_label_ ? std::optional(fallback_secret_)
                                                      : std::nullopt;
  const auto wrapped = from_base64(text.substr(sealed_head_bytes));
  const auto& key = keys_[static_cast<std::size_t>(found - names_.begin())];
  const auto plain = wrapped ? unwrap_bytes(key, *wrapped) : std::nullopt;
  if (!plain || !plain->starts_with(digest_of_label(label))) return std::nullopt;
  return plain->substr(label_digest_bytes);
}

}  // namespace dunlin::crypto
