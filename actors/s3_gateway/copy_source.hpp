/// COPY SOURCE: the object that x-amz-copy-source names, read as a GET of the same user would read
/// it. Its bytes are written anew: pages belong to one key, and go with it (decision 18).
#pragma once

#include "actors/s3_gateway/byte_source.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "runtime/crypto/hash.hpp"

#include <optional>
#include <string>

namespace dunlin::s3 {

class copy_source final : public byte_source {
public:
  /// Throws InvalidArgument.
  explicit copy_source(const context& c);
  copy_source(const copy_source&) = delete;
  copy_source& operator=(const copy_source&) = delete;

  const target& where() const { return from_.where; }

  /// Before all that follows. Throws NoSuchBucket, AccessDenied, NoSuchKey, PreconditionFailed, and
  /// for a range or size that cannot be copied.
  task<void> open();

  const v1::ObjectRecord& record() const { return found_.record->object(); }
  task<std::string> next() override;
  std::uint64_t length() const override { return range_.length; }
  const std::string& etag() const override { return etag_; }

private:
  context from_;
  cache_answer found_;
  byte_range range_;
  std::optional<range_reader> bytes_;
  crypto::md5 md5_;
  std::string etag_;
};

}  // namespace dunlin::s3
