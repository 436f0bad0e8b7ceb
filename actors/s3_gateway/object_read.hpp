/// OBJECT READ: from the key that a request names to its record, and from that to its bytes.
#pragma once

#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/context.hpp"

#include <cstdint>

namespace dunlin::s3 {

/// From the near cache as its mode says, or if `confirmed` as the leader says from now on. Throws
/// NoSuchKey, never for what a cache alone said (decision 16).
task<cache_answer> resolve_object(context& c, bool confirmed);

/// Thrown where a record leads to no bytes: the object may have been replaced since.
struct unreadable {
  ec why;
};

/// The parts of a multipart object in order. Rows that the object does not list do not count.
class part_cursor {
public:
  part_cursor(context& c, const v1::ObjectRecord& record) : c_(c), record_(record) {}

  /// To the first part, or the next. Throws unreadable if there is none.
  task<void> advance();

  const v1::Layout& layout() const { return part_.layout(); }
  /// Where it lies in the object.
  byte_range range() const { return {end_ - part_.size(), part_.size()}; }
  std::uint64_t end() const { return end_; }

private:
  task<void> fetch_rows();

  context& c_;
  const v1::ObjectRecord& record_;
  v1::QueryReply rows_;
  int next_row_ = 0;
  v1::PartRecord part_;
  std::uint64_t end_ = 0;
};

/// The bytes of a range. A request has one reader at a time.
class range_reader {
public:
  range_reader(context& c, const v1::ObjectRecord& record, byte_range range)
      : c_(c), record_(record), parts_(c, record), left_(range) {}

  bool done() const { return left_.length == 0; }
  /// 1 to `size` bytes, unless done(). Throws unreadable.
  task<buffer> next(std::size_t size);

private:
  task<void> open();

  context& c_;
  const v1::ObjectRecord& record_;
  part_cursor parts_;
  byte_range left_;
  std::uint64_t open_bytes_ = 0;  ///< left of the layout that is being read
};

}  // namespace dunlin::s3
