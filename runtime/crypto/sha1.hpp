/// SHA-1, only where S3 prescribes it: collisions of it can be made.
#pragma once

#include "runtime/crypto/hash.hpp"

#include <string>
#include <string_view>

namespace dunlin::crypto {

/// 20 bytes.
class sha1 : public digest {
public:
  sha1() : digest("SHA1") {}
};

/// 20 raw bytes.
std::string hmac_sha1(std::string_view key, std::string_view bytes);

}  // namespace dunlin::crypto
