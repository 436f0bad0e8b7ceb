/// SOURCE: the store that is imported. It makes only GET and HEAD requests. Thread safe.
#pragma once

#include "apps/importing/source_listing.hpp"
#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/s3_client/client.hpp"

#include <atomic>

namespace dunlin::importing {

/// The source has deleted or replaced a version since it listed it.
struct vanished {};

struct source_store {
  s3_client::channel& channel;
  std::string url;  ///< without a path
  http::signer keys{};
  std::string session_token{};

  /// Returns nothing if the keys may not list buckets.
  std::optional<std::vector<std::string>> list_buckets() const;
};

/// All functions throw `obstacle` if the source refuses, and those on versions also `vanished`.
/// They throw std::runtime_error if it does not answer.
class source_bucket {
public:
  source_bucket(const source_store& store, std::string name);

  const std::string& name() const { return name_; }
  bool is_minio() const { return is_minio_; }
  /// Whether it lets pages of any origin read its replies.
  bool allows_all_origins() const { return allows_all_origins_; }
  /// "Enabled", "Suspended", or empty. It is read once.
  const std::string& versioning() const { return versioning_; }
  /// Returns nothing if the bucket does not have that setting.
  std::optional<std::string> setting(const std::string& subresource);

  /// An empty query asks for the first page. Returns nothing if the source lacks such listings.
  std::optional<version_page> list(listing_kind kind, const std::string& query);
  /// Cleared by who finds that it cannot. Its current objects then count as null versions.
  std::atomic<bool> lists_versions = true;

  /// Returns all that an ObjectRecord says about the version, except where its bytes are.
  /// Its `encryption` is present if the source encrypts the version, and has `kms` unless that is
  /// SSE-S3.
  /// `bytes`, if it is given, receives the whole version.
  v1::ObjectRecord describe(const std::string& key, const version& which,
                            std::string* bytes = nullptr);
  std::string read(const std::string& key, const version& which, std::uint64_t offset,
                   std::uint64_t length);
  /// Returns nothing if the source does not show the parts of this version.
  std::optional<std::uint64_t> part_size(const std::string& key, const version& which,
                                         std::uint32_t number);
  bool has(const std::string& key, const version& which);
  /// A source silently leaves out the tags and locks that its keys may not read, so this asks.
  void expect_rights(const std::string& key, const version& which, bool has_locks);

private:
  using reading = s3_client::client::reading;
  reading about(const std::string& key, const version& which, const std::string& query = {}) const;
  bool has_minios_acl();
  s3_client::web_answer send_about_version(reading wish);

  std::string name_, versioning_;
  bool is_minio_ = false, allows_all_origins_ = false;
  s3_client::client client_;
};

}  // namespace dunlin::importing
