#include "runtime/files/optimizer.hpp"

#include <fmt/format.h>

namespace dunlin::files {

namespace {

constexpr std::uint64_t samples_min = 500, samples_max = 1'000'000;

class advisor {
public:
  advisor(FileSettings& settings, const Usage& used) : settings_(settings), used_(used) {}

  void judge_patches() {
    const auto now = settings_.patches() != 0 ? settings_.patches() : usual_patches;
    if (used_.writes() >= std::max(samples_min, 4 * used_.reads()) &&
        used_.folds() * 100 >= used_.writes() && now < patches_max) {
      settings_.set_patches(patches_max);
      add("patches", patches_max,
          fmt::format("{} writes caused {} packs or folds, and there were only {} reads",
                      used_.writes(), used_.folds(), used_.reads()));
    } else if (is_read_mostly() && used_.read_pieces() > 8 * used_.reads() && now > 8) {
      settings_.set_patches(8);
      add("patches", 8,
          fmt::format("a read joins {} patches on average, and writes are rare",
                      used_.read_pieces() / used_.reads()));
    }
  }

  /// Stripes that somebody has chosen stay.
  void judge_stripes() {
    if (!settings_.stripe_mib().empty() || used_.large_reads() < samples_min || !is_read_mostly())
      return;
    const auto file_mib = used_.read_file_mib() / used_.large_reads();
    if (file_mib < (is_congested() ? 16 : 1024)) return;
    settings_.add_stripe_mib(is_congested() ? 4 : 64);
    add("stripes", settings_.stripe_mib(0),
        fmt::format("clients stream files of {} MiB on average, and {}", file_mib,
                    is_congested() ? "small stripes spread their slow reads over more nodes"
                                   : "large stripes need fewer rows"));
  }

  void judge_leaves() {
    if (used_.creations() < samples_min || 2 * used_.chained_creations() < used_.creations() ||
        settings_.leaf_entries() >= 16 * usual_leaf_entries)
      return;
    settings_.set_leaf_entries(16 * usual_leaf_entries);
    add("leaf-entries", settings_.leaf_entries(),
        fmt::format(
            "{} of {} new files needed a transaction, because their directory spans partitions",
            used_.chained_creations(), used_.creations()));
  }

  void judge_congestion() {
    if (!is_congested() || settings_.congestion_threshold() == 2) return;
    settings_.set_congestion_threshold(2);
    add("congestion-threshold", 2,
        fmt::format("{} of {} large reads took more than 100 ms", used_.slow_reads(),
                    used_.large_reads()));
  }

  std::vector<BucketReport::Proposal> proposals;

private:
  bool is_read_mostly() const {
    return used_.reads() >= std::max(samples_min, 16 * used_.writes());
  }
  bool is_congested() const {
    return used_.large_reads() >= samples_min && 10 * used_.slow_reads() > used_.large_reads();
  }

  void add(const char* setting, std::uint32_t value, std::string reason) {
    auto& made = proposals.emplace_back();
    made.set_setting(setting);
    made.set_value(value);
    made.set_reason(std::move(reason));
  }

  FileSettings& settings_;
  const Usage& used_;
};

}  // namespace

Usage recent_usage(const Usage& before, const Usage& more) {
  const auto divisor =
      before.reads() + before.writes() + before.creations() > samples_max ? 2U : 1U;
  const auto& fields = *Usage::GetReflection();
  Usage sum;
  for (int index = 0; index < Usage::descriptor()->field_count(); ++index) {
    const auto* one = Usage::descriptor()->field(index);
    fields.SetUInt64(&sum, one,
                     fields.GetUInt64(before, one) / divisor + fields.GetUInt64(more, one));
  }
  return sum;
}

std::vector<BucketReport::Proposal> optimize(FileSettings& settings, const Usage& used) {
  advisor advice(settings, used);
  advice.judge_stripes();
  advice.judge_patches();
  advice.judge_leaves();
  advice.judge_congestion();
  return std::move(advice.proposals);
}

}  // namespace dunlin::files
