#include "runtime/files/keyring.hpp"

#include "messages/cache_types.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/files/content_keys.hpp"

namespace dunlin::files {

void apply_cipher(std::string_view secret, const Cipher& cipher, std::uint64_t offset,
                  std::string& bytes) {
  constexpr std::uint64_t stream_bytes_max = 1ULL << 35U;
  const auto nonce =
      cipher.nonce().empty() ? std::string(crypto::nonce_bytes, '\0') : cipher.nonce();
  if (nonce.size() != crypto::nonce_bytes || cipher.offset() > stream_bytes_max ||
      offset + bytes.size() > stream_bytes_max / 2)
    throw unanswered{ec::damaged};
  crypto::apply_keystream(secret, nonce, cipher.offset() + offset, bytes);
}

std::string segment_key::encrypt(std::string bytes) {
  if (!secret_.empty()) apply_cipher(secret_, cipher_, position_, bytes);
  position_ += bytes.size();
  return bytes;
}

task<segment_key> keyring::new_segment_key() {
  if (!encrypts()) co_return segment_key();
  auto secret = cluster.random_bytes(crypto::key_bytes);
  auto cipher = co_await wrap(secret);
  co_return segment_key(std::move(secret), std::move(cipher));
}

task<Cipher> keyring::borrow_key(const v1::Encryption& of_lender) {
  const auto secret = co_await open_key(cluster, of_lender);
  auto cipher = co_await wrap(secret);
  cipher.set_nonce(of_lender.nonce());
  co_return cipher;
}

task<Cipher> keyring::wrap(const std::string& secret) {
  Cipher cipher;
  cipher.set_content_key(known_.keys_size());
  const auto wrapping = co_await open(cipher.content_key());
  cipher.set_wrapped_key(crypto::wrap_key(wrapping, secret));
  co_return cipher;
}

task<std::string> keyring::unwrap(const Cipher& cipher) {
  const auto wrapping = co_await open(cipher.content_key());
  auto secret = crypto::unwrap_key(wrapping, cipher.wrapped_key());
  if (!secret) throw unanswered{ec::damaged};
  co_return std::move(*secret);
}

task<v1::Encryption> keyring::content_key(std::uint32_t number) {
  const auto is_known = [&] {
    return encrypts() && std::cmp_less_equal(number, known_.keys_size());
  };
  if (!is_known()) co_await reload(true);
  if (!is_known()) throw unanswered{ec::damaged};
  co_return known_.keys((number == 0 ? known_.keys_size() : static_cast<int>(number)) - 1);
}

task<std::string> keyring::open(std::uint32_t number) {
  if (const auto found = opened_.find(number); found != opened_.end()) co_return found->second;
  const auto stored = co_await content_key(number);
  auto secret = co_await open_key(cluster, stored);
  co_return opened_[number] = std::move(secret);
}

task<void> keyring::reload(bool confirmed) {
  if (bucket_name_.empty()) co_return;
  auto looking = answered(cluster.look_up(cached::bucket, bucket_name_, confirmed));
  const auto said = co_await looking;
  if (!said.record || said.record->bucket().id() != bucket_id) throw unanswered{ec::stale};
  known_ = settings_of(said.record->bucket()).encryption();
}

task<void> keyring::catch_up(const Map& map) {
  const auto is_unknown = [&](const Map::Piece& one) {
    return std::cmp_greater(one.cipher().content_key(), known_.keys_size());
  };
  if (std::ranges::any_of(map.pieces(), is_unknown)) co_await reload(true);
}

task<void> rewrap_segments(cluster_client& cluster, Command& command) {
  const auto& wish = command.rewrap();
  std::string from;
  if (wish.has_from()) from = co_await open_key(cluster, wish.from());
  const auto to = co_await open_key(cluster, wish.to());
  for (auto& one : *command.mutable_data()) {
    auto& key = *one.mutable_cipher()->mutable_wrapped_key();
    const auto secret = from.empty() ? std::optional(key) : crypto::unwrap_key(from, key);
    if (!secret || secret->size() != crypto::key_bytes) throw unanswered{ec::damaged};
    key = crypto::wrap_key(to, *secret);
  }
  command.clear_rewrap();
}

}  // namespace dunlin::files
