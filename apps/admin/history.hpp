/// HISTORY: a node's traffic of the last hour, and the growth of its data over the last day. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace dunlin::assembly {

/// What a node has served since it started.
struct traffic_totals {
  double s3 = 0, nfs = 0, errors = 0;  ///< requests
  double received = 0, sent = 0;       ///< bytes of S3 bodies
  /// How many S3 requests were answered within so many seconds. The last bound is infinite.
  std::map<double, double> answered_within{};
};

/// Takes the node's metrics as Prometheus text.
traffic_totals totals_in(const std::string& metrics_text);

class history {
public:
  using time = std::chrono::milliseconds;
  static constexpr time traffic_interval = std::chrono::seconds(10);
  static constexpr time traffic_span = std::chrono::hours(1);
  static constexpr time space_interval = std::chrono::minutes(1);
  static constexpr time space_span = std::chrono::days(1);
  /// A shorter observation gives no forecast.
  static constexpr time space_span_min = std::chrono::minutes(5);

  void add_traffic(time now, traffic_totals totals);
  /// `taken` is the part of the disks that new pages cannot use.
  void add_space(time now, std::uint64_t taken);

  /// Returns the slope of the straight line that fits the samples best.
  std::optional<double> growth_per_day() const;

  /// docs/console.md describes the fields.
  std::string to_json(time now) const;

private:
  std::deque<std::pair<time, traffic_totals>> traffic_;
  std::deque<std::pair<time, std::uint64_t>> space_;
};

}  // namespace dunlin::assembly
