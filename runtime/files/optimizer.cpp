#include "runtime/files/optimizer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace dunlin::files {

namespace {

constexpr std::uint64_t samples_min = 500, samples_max = 1'000'000;
/// A short burst of other work takes no change back.
constexpr std::uint64_t other_samples_min = 10 * samples_min;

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
    const auto file_mib = used_.read_file_mib() / std::max<std::uint64_t>(used_.large_reads(), 1);
    const auto now = settings_.stripe_mib_size() == 1 ? settings_.stripe_mib(0) : 0;
    const auto has_shrunk = used_.large_reads() >= other_samples_min && file_mib < 2 * now;
    if ((has_shrunk || is_rare(used_.large_reads())) &&
        take_back("stripes", now, "clients no longer stream large files"))
      return settings_.clear_stripe_mib();
    if (!settings_.stripe_mib().empty() || used_.large_reads() < samples_min || !is_read_mostly() ||
        is_rare(used_.large_reads()) || file_mib < (is_congested() ? 16 : 1024))
      return;
    settings_.add_stripe_mib(is_congested() ? 4 : 64);
    change("stripes", 0, settings_.stripe_mib(0),
           fmt::format("clients stream files of {} MiB on average, and {}", file_mib,
                       is_congested() ? "small stripes spread their slow reads over more nodes"
                                      : "large stripes need fewer rows"));
  }

  void judge_leaves() {
    const auto now = settings_.leaf_entries();
    if (is_rare(used_.creations()))
      return settings_.set_leaf_entries(
          take_back("leaf-entries", now, "clients hardly create files any more").value_or(now));
    if (used_.creations() < samples_min || 2 * used_.chained_creations() < used_.creations() ||
        now >= 16 * usual_leaf_entries)
      return;
    settings_.set_leaf_entries(16 * usual_leaf_entries);
    change("leaf-entries", now, settings_.leaf_entries(),
           fmt::format(
               "{} of {} new files needed a transaction, because their directory spans partitions",
               used_.chained_creations(), used_.creations()));
  }

  void judge_congestion() {
    const auto now = settings_.congestion_threshold();
    if (is_rare(used_.large_reads()))
      return settings_.set_congestion_threshold(
          take_back("congestion-threshold", now, "large reads have become rare").value_or(now));
    if (!is_congested() || now == 2) return;
    settings_.set_congestion_threshold(2);
    change("congestion-threshold", now, 2,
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

  /// A change cures its own symptom, so only the end of its kind of work may take it back.
  bool is_rare(std::uint64_t count) const {
    const auto all = used_.reads() + used_.writes() + used_.creations();
    return all >= other_samples_min && 100 * count < all;
  }

  auto find_tuned(std::string_view setting) {
    return std::ranges::find(*settings_.mutable_tuned(), setting, &FileSettings::Tuned::setting);
  }

  void change(const char* setting, std::uint32_t before, std::uint32_t value, std::string reason) {
    const auto known = find_tuned(setting);
    auto& noted = known == settings_.mutable_tuned()->end() ? *settings_.add_tuned() : *known;
    noted.set_setting(setting);
    noted.set_before(before);
    noted.set_value(value);
    add(setting, value, std::move(reason));
  }

  /// Returns the former value, unless somebody else has chosen the present one.
  std::optional<std::uint32_t> take_back(const char* setting, std::uint32_t now,
                                         std::string reason) {
    const auto known = find_tuned(setting);
    if (known == settings_.mutable_tuned()->end() || known->value() != now) return std::nullopt;
    const auto before = known->before();
    settings_.mutable_tuned()->erase(known);
    add(setting, before, std::move(reason));
    return before;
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

void keep_chosen(FileSettings& settings, const FileSettings& chosen) {
  auto& all = *settings.mutable_tuned();
  const auto is_chosen = [&](const FileSettings::Tuned& one) {
    return one.setting() == "stripes"        ? !chosen.stripe_mib().empty()
           : one.setting() == "leaf-entries" ? chosen.leaf_entries() != 0
                                             : chosen.congestion_threshold() != 0;
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_chosen), all.end());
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
