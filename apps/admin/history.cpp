#include "apps/admin/history.hpp"

#include <boost/json.hpp>

#include <cmath>
#include <sstream>

namespace dunlin::assembly {

namespace {

/// Keeps one sample at or before the start of the span, so that the whole span is covered.
template <class Samples>
void keep_span(Samples& samples, history::time span) {
  while (samples.size() > 2 && samples[1].first <= samples.back().first - span)
    samples.pop_front();
}

double count_within(const traffic_totals& totals, double bound) {
  const auto found = totals.answered_within.find(bound);
  return found == totals.answered_within.end() ? 0 : found->second;
}

/// Returns how many requests of the interval fall between each bound and the one before it.
boost::json::array answers_between(const traffic_totals& before, const traffic_totals& after) {
  boost::json::array counts;
  double faster = 0;
  for (const auto& [bound, total] : after.answered_within) {
    const auto within = total - count_within(before, bound);
    counts.emplace_back(std::llround(within - faster));
    faster = within;
  }
  while (!counts.empty() && counts.back() == 0)
    counts.pop_back();
  return counts;
}

}  // namespace

traffic_totals totals_in(const std::string& metrics_text) {
  traffic_totals totals;
  std::istringstream lines(metrics_text);
  for (std::string line; std::getline(lines, line);) {
    const auto value_if = [&](std::string_view name) {
      return line.starts_with(name) ? std::stod(line.substr(line.rfind(' '))) : 0;
    };
    totals.s3 += value_if("dunlin_s3_requests_total");
    totals.nfs += value_if("dunlin_nfs_request_seconds_count");
    totals.errors += value_if(R"(dunlin_s3_requests_total{status="5xx"})") +
                     value_if("dunlin_nfs_unanswered_total");
    totals.received += value_if("dunlin_s3_received_bytes_total");
    totals.sent += value_if("dunlin_s3_sent_bytes_total");
    constexpr std::string_view histogram = "dunlin_s3_answer_seconds_bucket", label = "le=\"";
    if (line.starts_with(histogram))
      totals.answered_within[std::stod(line.substr(line.rfind(label) + label.size()))] +=
          value_if(histogram);
  }
  return totals;
}

void history::add_traffic(time now, traffic_totals totals) {
  traffic_.emplace_back(now, std::move(totals));
  keep_span(traffic_, traffic_span);
}

void history::add_space(time now, std::uint64_t taken) {
  space_.emplace_back(now, taken);
  keep_span(space_, space_span);
}

std::optional<double> history::growth_per_day() const {
  if (space_.empty() || space_.back().first - space_.front().first < space_span_min) return {};
  double days = 0, bytes = 0, squares = 0, products = 0;
  for (const auto& [at, taken] : space_) {
    const auto day =
        std::chrono::duration<double>(at - space_.front().first) / std::chrono::days(1);
    const auto grown = static_cast<double>(taken) - static_cast<double>(space_.front().second);
    days += day;
    bytes += grown;
    squares += day * day;
    products += day * grown;
  }
  const auto count = static_cast<double>(space_.size());
  return ((count * products) - (days * bytes)) / ((count * squares) - (days * days));
}

std::string history::to_json(time now) const {
  boost::json::array intervals, bounds;
  for (std::size_t index = 1; index < traffic_.size(); ++index) {
    const auto& before = traffic_[index - 1];
    const auto& after = traffic_[index];
    const auto added = [&](double traffic_totals::*figure) {
      return std::llround(after.second.*figure - before.second.*figure);
    };
    intervals.emplace_back(
        boost::json::object{{"age_ms", (now - after.first).count()},
                            {"span_ms", (after.first - before.first).count()},
                            {"s3", added(&traffic_totals::s3)},
                            {"nfs", added(&traffic_totals::nfs)},
                            {"errors", added(&traffic_totals::errors)},
                            {"received", added(&traffic_totals::received)},
                            {"sent", added(&traffic_totals::sent)},
                            {"answers", answers_between(before.second, after.second)}});
  }
  if (!traffic_.empty())
    for (const auto& [bound, count] : traffic_.back().second.answered_within)
      if (std::isfinite(bound)) bounds.emplace_back(1000 * bound);
  boost::json::object all{{"intervals", std::move(intervals)}, {"bounds_ms", std::move(bounds)}};
  if (const auto growth = growth_per_day())
    all["growth"] = {{"bytes_per_day", std::llround(*growth)},
                     {"span_ms", (space_.back().first - space_.front().first).count()}};
  return boost::json::serialize(all);
}

}  // namespace dunlin::assembly
