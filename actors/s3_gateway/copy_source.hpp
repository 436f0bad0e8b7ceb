/// COPY SOURCE: the object that x-amz-copy-source names, read as a GET of the same user would read
/// it.
#pragma once

#include "actors/s3_gateway/byte_source.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/remote_source.hpp"

#include <optional>
#include <string>

namespace dunlin::s3 {

class copy_source final : public byte_source {
public:
  /// Throws InvalidArgument.
  explicit copy_source(const context& c, std::int64_t as_of_ms = 0);
  copy_source(const copy_source&) = delete;
  copy_source& operator=(const copy_source&) = delete;

  const target& where() const { return from_.where; }

  /// Before all that follows. Throws NoSuchBucket, AccessDenied, NoSuchKey, PreconditionFailed, and
  /// for a key of the client's that does not fit.
  task<void> open();
  const v1::ObjectRecord& record() const {
    return remote_ ? remote_->piece().record() : found_.record->object();
  }
  const data_key& key() const { return key_; }
  /// x-amz-copy-source-version-id, if it has one to show.
  void add_version(std::vector<http::header>& to) const;
  /// Throws AccessDenied unless the user may read its tags, too.
  task<void> expect_tags_readable();

  /// Returns whether it is an object of the context's bucket, and not a file.
  bool is_beside(const context& c) const;
  /// Returns what a partition needs to find this very version.
  v1::CopySource name() const;
  /// Returns the part that is exactly the range to be copied. A whole object counts as part 0.
  task<std::optional<v1::PartRecord>> whole_part();

  /// Before next(). Throws for a range or size that cannot be copied.
  void begin(std::uint64_t skipped = 0);
  task<buffer> next() override;
  std::uint64_t least_bytes() const override { return length_; }

  /// Does all of the above for the region of the destination.
  task<v1::CopyPiece> read_piece(std::uint64_t offset);

private:
  /// Also records the read, or its refusal, unless the bucket is in another region.
  task<void> open_and_record(bool is_first_piece);
  task<void> open_here();
  task<std::string> read(std::size_t wanted);

  context from_;
  std::optional<remote_source> remote_;
  cache_answer found_;
  data_key key_;
  std::optional<range_reader> bytes_;
  std::uint64_t length_ = 0;
  bool ended_ = false;
};

task<void> answer_copy_read(context& c, std::uint64_t offset);

}  // namespace dunlin::s3
