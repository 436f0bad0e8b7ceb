/// FILE KEYRING: the keys of one file bucket, for one operation (docs/decisions/0072). Each segment
/// has a random key, which one of the bucket's content keys wraps. All throw `unanswered`.
#pragma once

#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// Returns whether a KMS key is disabled or deleted, so that a retry would not help.
inline bool is_key_refused(const jobs::failure& met) {
  return met.code == ec::refused && !met.retryable;
}

/// Encrypts or decrypts bytes that stand at `offset` of their segment.
void apply_cipher(std::string_view secret, const Cipher& cipher, std::uint64_t offset,
                  std::string& bytes);

/// The key of one new segment. It cannot be copied and only moves forward, so that no part of its
/// key stream is used twice. An empty one leaves the bytes as they are.
class segment_key {
public:
  segment_key() = default;
  segment_key(std::string secret, Cipher cipher)
      : secret_(std::move(secret)), cipher_(std::move(cipher)) {}
  segment_key(segment_key&&) = default;
  segment_key& operator=(segment_key&&) = default;
  ~segment_key() = default;

  explicit operator bool() const { return !secret_.empty(); }
  const Cipher& cipher() const { return cipher_; }
  /// Returns the segment's next bytes as they are stored.
  std::string encrypt(std::string bytes);

private:
  std::string secret_;
  Cipher cipher_;
  std::uint64_t position_ = 0;
};

class keyring {
public:
  /// Without a name, the keyring cannot learn of keys that the settings lack.
  keyring(cluster_client& client, std::string name, std::string id,
          const FileSettings& settings = FileSettings::default_instance())
      : cluster(client),
        bucket_id(std::move(id)),
        bucket_name_(std::move(name)),
        known_(settings.encryption()) {}

  bool encrypts() const { return !known_.keys().empty(); }
  const ContentKeys& known() const { return known_; }
  /// The key is empty unless the bucket is encrypted.
  task<segment_key> new_segment_key();
  /// Describes bytes that an object's or an upload's data key has encrypted already.
  task<Cipher> borrow_key(const v1::Encryption& of_lender);
  task<std::string> unwrap(const Cipher& cipher);
  /// Returns a content key as it is stored. 0 is the newest.
  task<v1::Encryption> content_key(std::uint32_t number);

  /// Reads the bucket's keys from the near cache, or with `confirmed` from its leader.
  task<void> reload(bool confirmed = false);
  /// Learns the keys that the map needs.
  task<void> catch_up(const Map& map);

  cluster_client& cluster;
  const std::string bucket_id;

private:
  task<std::string> open(std::uint32_t number);
  task<Cipher> wrap(const std::string& secret);

  std::string bucket_name_;
  ContentKeys known_;
  std::map<std::uint32_t, std::string> opened_;
};

/// Does what Command.rewrap asks for, and removes that field.
task<void> rewrap_segments(cluster_client& cluster, Command& command);

}  // namespace dunlin::files
