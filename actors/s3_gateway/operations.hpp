/// OPERATIONS: all that the gateway knows of an S3 operation before it runs its verb, a row each.
/// The guard decides about the headers and parameters that a row does not mention.
#pragma once

#include "actors/s3_gateway/task.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace dunlin::s3 {

struct context;

using names = std::vector<std::string_view>;

inline bool contains(const names& all, std::string_view name) {
  return std::find(all.begin(), all.end(), name) != all.end();
}

/// What a request names, and so the resource that policies are asked about.
enum class scope : std::uint8_t { service, bucket, object };

enum class body_kind : std::uint8_t {
  none,
  document,
  part_list,  ///< a document, but checksums in its headers would be of the whole object
  data,       ///< of an object
};

enum class rights_check : std::uint8_t {
  before_verb,
  spares_root,   ///< nobody could take back a denial that reaches who would have to
  or_who_began,  ///< the upload: that one needs no Allow
  by_verb,       ///< its body names what it is about
};

/// Who may answer what the bucket is.
enum class bucket_source : std::uint8_t {
  cache,
  leader,
  nobody,  ///< it needs none
};

/// What it would do if its client meant the other style of address (one_reading.hpp).
enum class misreading : std::uint8_t {
  harmless,         ///< its parameters say what it is about, or it changes nothing
  harmful_if_bare,  ///< without parameters, its answer reads like an object
  harmful,
  changes_buckets,
};

struct operation {
  std::string_view name;  ///< as S3's reference calls it
  std::string_view method{};
  scope on = scope::service;
  names selectors{};  ///< parameters that ask for it; of rows that fit, that with most is meant
  std::string_view selecting_header{};  ///< tells it from a row with the same selectors
  names parameters{};                   ///< that it understands besides
  names headers{};  ///< in lower case: x-amz- headers of its own, conditions that a write obeys
  body_kind body = body_kind::none;
  std::string_view action{};          ///< that policies must allow
  std::string_view version_action{};  ///< in its place, where a version is named
  rights_check rights = rights_check::before_verb;
  bucket_source bucket = bucket_source::cache;
  misreading misread = misreading::harmless;
  bool at_any_entrance = false;  ///< clients learn by it where a bucket is: it is never redirected
  bool serves_cached_object = false;  ///< so the cached ACL of that object may decide, too
  task<void> (*verb)(context&) = nullptr;

  bool reads() const { return method == "GET" || method == "HEAD"; }
  /// Whether its headers describe a new object. Those of an upload's later requests do not.
  bool describes_object() const {
    return action == "s3:PutObject" && !contains(selectors, "uploadId");
  }
  /// A form is left out, because its verb learns only from the body who has sent it.
  bool adds_bytes() const {
    return action == "s3:PutObject" && on == scope::object && body != body_kind::part_list;
  }
  bool on_a_bucket() const { return bucket != bucket_source::nobody; }
};

std::span<const operation> operations();
const operation& operation_named(std::string_view name);  ///< asserts that there is one

/// Of a request that is another service's, or not understood yet.
inline const operation no_operation{.name = "Other", .bucket = bucket_source::nobody};

/// Says of a bucket's policy that the client means to lock itself out with it.
inline constexpr std::string_view confirm_lockout = "x-amz-confirm-remove-self-bucket-access";

}  // namespace dunlin::s3
