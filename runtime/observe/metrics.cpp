#include "runtime/observe/metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <mutex>
#include <utility>

namespace dunlin {

namespace {

struct real_counter final : counter {
  explicit real_counter(prometheus::Counter& of) : counter_(of) {}
  void add(double amount) override { counter_.Increment(amount); }
  double value() const override { return counter_.Value(); }
  prometheus::Counter& counter_;
};

struct real_gauge final : gauge {
  explicit real_gauge(prometheus::Gauge& of) : gauge_(of) {}
  void set(double value) override { gauge_.Set(value); }
  double value() const override { return gauge_.Value(); }
  prometheus::Gauge& gauge_;
};

struct real_timing final : timing {
  explicit real_timing(prometheus::Histogram& of) : histogram_(of) {}
  void observe(std::chrono::nanoseconds took) override {
    histogram_.Observe(std::chrono::duration<double>(took).count());
  }
  std::uint64_t count() const override { return histogram_.Collect().histogram.sample_count; }
  prometheus::Histogram& histogram_;
};

const prometheus::Histogram::BucketBoundaries timing_bounds{
    0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30};

}  // namespace

struct metrics::registry {
  prometheus::Registry prometheus;
  std::mutex guard;
  std::map<std::pair<std::string, labels>, std::unique_ptr<real_counter>> counters;
  std::map<std::pair<std::string, labels>, std::unique_ptr<real_gauge>> gauges;
  std::map<std::pair<std::string, labels>, std::unique_ptr<real_timing>> timings;
  std::map<std::string, std::map<labels, prometheus::Gauge*>> replaced;
};

metrics::metrics() : registry_(std::make_unique<registry>()) {}
metrics::~metrics() = default;

counter& metrics::counter(const std::string& name, const std::string& help, const labels& with) {
  const auto lock = std::scoped_lock{registry_->guard};
  auto& slot = registry_->counters[{name, with}];
  if (!slot)
    slot = std::make_unique<real_counter>(
        prometheus::BuildCounter().Name(name).Help(help).Register(registry_->prometheus).Add(with));
  return *slot;
}

gauge& metrics::gauge(const std::string& name, const std::string& help, const labels& with) {
  const auto lock = std::scoped_lock{registry_->guard};
  auto& slot = registry_->gauges[{name, with}];
  if (!slot)
    slot = std::make_unique<real_gauge>(
        prometheus::BuildGauge().Name(name).Help(help).Register(registry_->prometheus).Add(with));
  return *slot;
}

timing& metrics::timing(const std::string& name, const std::string& help, const labels& with) {
  const auto lock = std::scoped_lock{registry_->guard};
  auto& slot = registry_->timings[{name, with}];
  if (!slot)
    slot = std::make_unique<real_timing>(prometheus::BuildHistogram()
                                             .Name(name)
                                             .Help(help)
                                             .Register(registry_->prometheus)
                                             .Add(with, timing_bounds));
  return *slot;
}

void metrics::replace_gauges(const std::string& name, const std::string& help,
                             const std::map<labels, double>& all) {
  const auto lock = std::scoped_lock{registry_->guard};
  auto& family = prometheus::BuildGauge().Name(name).Help(help).Register(registry_->prometheus);
  auto& series = registry_->replaced[name];
  for (const auto& [with, one] : std::exchange(series, {}))
    if (!all.contains(with)) family.Remove(one);
  for (const auto& [with, value] : all)
    (series[with] = &family.Add(with))->Set(value);
}

std::string metrics::text() const {
  return prometheus::TextSerializer{}.Serialize(registry_->prometheus.Collect());
}

}  // namespace dunlin
