/// READER CROWD (F9): many clients begin to read one file at once, from slow simulated disks.
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <string>
#include <vector>

namespace dunlin::testkit {

struct crowd_options {
  std::string method;  ///< of [congestion]
  int storage_nodes = 3;
  std::size_t readers = 100, bytes = 8U << 20U;
  bool through_s3 = false;
  std::uint64_t seed = 1;
};

struct crowd_times {
  std::chrono::milliseconds mean{}, longest{};
};

/// Throws if a reader gets an error or other bytes.
crowd_times read_as_a_crowd(const crowd_options& options);

}  // namespace dunlin::testkit
