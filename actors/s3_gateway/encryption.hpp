/// ENCRYPTION: the key of an object, wrapped by one of the cluster (SSE-S3) or of the client
/// (SSE-C); docs/decisions/0022.
#pragma once

#include "actors/s3_gateway/context.hpp"

#include <optional>
#include <string>
#include <vector>

namespace dunlin::s3 {

/// Nothing of it is set where an object is not encrypted.
struct data_key {
  std::string secret;
  v1::Encryption stored;

  explicit operator bool() const { return !secret.empty(); }
  bool of_the_client() const { return !secret.empty() && stored.sealed_by().empty(); }
};

/// Whether the request itself says how its object is to be encrypted.
bool names_encryption(const http::request& request);

/// For a new object or upload, as the request or else its bucket wants it.
data_key new_data_key(context& c);

/// Of what was stored so. Throws InvalidRequest if the client's key is missing or needless,
/// and the code `wrong_key` if it is another.
data_key open_data_key(const context& c, const v1::Encryption& stored,
                       std::string_view wrong_key = "AccessDenied");

/// The MD5 of what only the client may know would let others test guesses.
std::string etag_under(const data_key& key, const std::string& md5_hex);

/// What answers say of it.
void add_encryption(std::vector<http::header>& to, const context& c, const v1::Encryption& stored);

/// Throws NotImplemented, with what to do, if this node has no key to seal with.
void expect_sealing_key(const context& c);

}  // namespace dunlin::s3
