/// BYTE SOURCE: what becomes an object or a part.
#pragma once

#include "actors/s3_gateway/task.hpp"

#include <cstdint>
#include <string>

namespace dunlin::s3 {

class byte_source {
public:
  virtual ~byte_source() = default;

  /// options::piece_bytes, fewer only at the end; empty: it has ended, and is proven whole.
  virtual task<std::string> next() = 0;
  virtual std::uint64_t length() const = 0;
  /// Hex MD5; after next() gave the end.
  virtual const std::string& etag() const = 0;
};

}  // namespace dunlin::s3
