/// TRANSFER: copies, updates and removes single versions of one bucket. Thread safe.
#pragma once

#include "apps/importing/destination.hpp"
#include "apps/importing/source.hpp"

#include <atomic>

namespace dunlin::importing {

/// Spreads the reads of all threads so that they stay below a rate.
class pacer {
public:
  /// 0: no limit.
  explicit pacer(std::uint64_t bytes_per_second) : rate_{bytes_per_second} {}
  /// Returns for how long the caller must wait before it reads these bytes.
  std::chrono::milliseconds delay(std::uint64_t bytes, std::int64_t now_ms);

private:
  std::uint64_t rate_;
  std::mutex guard_;
  double free_at_ms_ = 0;
};

struct transfer_options {
  std::uint64_t small_bytes = 0;  ///< versions up to this size are stored beside their rows
  std::uint64_t bytes_per_second = 0;
  bool checks_etags = true;
};

/// The functions throw `obstacle` and `vanished`.
class transfer {
public:
  transfer(source_bucket& from, destination& to, v1::BucketRecord bucket, transfer_options options);

  void copy(const std::string& key, const key_plan::copy& step);
  void remove(const std::string& key, const version& held);
  /// Gives the version the tags, retention and legal hold of `wanted`.
  void update(const std::string& key, const v1::ObjectRecord& held, const v1::ObjectRecord& wanted);

  /// Includes the bytes of versions that are not finished yet.
  std::uint64_t bytes_read() const { return bytes_read_; }

private:
  class version_copy;
  std::chrono::milliseconds reserve_turn(std::uint64_t bytes);
  void await_turn(std::chrono::milliseconds delay);
  void change(const std::string& key, const v1::ObjectRecord& held, v1::ChangeObject wish);

  source_bucket& from_;
  destination& to_;
  const v1::BucketRecord bucket_;
  const transfer_options options_;
  pacer pacer_;
  /// Bounds the memory: each large piece under way holds one.
  static constexpr std::ptrdiff_t large_pieces_max = 12;
  std::counting_semaphore<large_pieces_max> large_pieces_{large_pieces_max};
  std::atomic<std::uint64_t> bytes_read_ = 0;
};

/// Returns the names of the details in which two records of one version differ.
std::vector<std::string> differing_details(const v1::ObjectRecord& one,
                                           const v1::ObjectRecord& other);

}  // namespace dunlin::importing
