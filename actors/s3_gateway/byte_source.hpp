/// BYTE SOURCE: what becomes an object or a part.
#pragma once

#include "actors/s3_gateway/digests.hpp"
#include "actors/s3_gateway/task.hpp"

#include <cstdint>

namespace dunlin::s3 {

class byte_source {
public:
  virtual ~byte_source() = default;

  /// options::piece_bytes, fewer only at the end; empty: it has ended, and is proven whole.
  /// The piece is never null. Hashers may still be reading it.
  virtual task<buffer> next() = 0;
  /// How long it is at least, before any of it is read.
  virtual std::uint64_t least_bytes() const = 0;

  /// Of all that next() has given; proven when that was the end.
  content_digests digests;
};

}  // namespace dunlin::s3
