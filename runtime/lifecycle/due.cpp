#include "runtime/lifecycle/due.hpp"
#include "messages/classes/policy.hpp"

#include <algorithm>

namespace dunlin::lifecycle {

namespace {

using time = std::optional<std::int64_t>;

bool is_about(const v1::LifecycleRule& rule, const subject& what) {
  if (!rule.enabled() || !what.key.starts_with(rule.prefix())) return false;
  if (rule.has_larger_than() && what.size <= rule.larger_than()) return false;
  if (rule.has_smaller_than() && what.size >= rule.smaller_than()) return false;
  return std::all_of(rule.tags().begin(), rule.tags().end(), [&](const v1::Header& wanted) {
    return std::any_of(what.tags.begin(), what.tags.end(), [&](const v1::Header& tag) {
      return tag.name() == wanted.name() && tag.value() == wanted.value();
    });
  });
}

/// S3 counts on to the next midnight UTC. No days: never.
time after(std::uint32_t days, std::int64_t since_ms, std::int64_t day) {
  if (days == 0) return std::nullopt;
  return (since_ms / day + days + 1) * day;
}

template <class When>
std::optional<due> earliest(const v1::LifecycleRules& all, const subject& what, When when) {
  std::optional<due> first;
  for (const auto& rule : all.rules()) {
    const time at = when(rule);
    if (at && (!first || *at < first->at_ms) && is_about(rule, what)) first = due{*at, &rule};
  }
  return first;
}

const google::protobuf::RepeatedPtrField<v1::Header>& no_tags() {
  return v1::TagSet::default_instance().tags();
}

}  // namespace

std::optional<due> of_current(const v1::LifecycleRules& all, const subject& what,
                              std::int64_t written_ms, std::int64_t day) {
  return earliest(all, what, [&](const v1::LifecycleRule& rule) {
    return rule.has_date_ms() ? time(rule.date_ms()) : after(rule.days(), written_ms, day);
  });
}

std::optional<due> of_noncurrent(const v1::LifecycleRules& all, const subject& what,
                                 std::int64_t since_ms, std::uint64_t newer, std::int64_t day) {
  return earliest(all, what, [&](const v1::LifecycleRule& rule) {
    return newer < rule.noncurrent_kept() ? time() : after(rule.noncurrent_days(), since_ms, day);
  });
}

std::optional<due> of_lone_marker(const v1::LifecycleRules& all, std::string_view key,
                                  std::int64_t written_ms, std::int64_t day) {
  return earliest(all, {key, 0, no_tags()}, [&](const v1::LifecycleRule& rule) {
    if (rule.lone_markers()) return time(written_ms);
    return rule.has_date_ms() ? time(rule.date_ms()) : after(rule.days(), written_ms, day);
  });
}

std::optional<due> of_upload(const v1::LifecycleRules& all, std::string_view key,
                             std::int64_t begun_ms, std::int64_t day) {
  return earliest(all, {key, 0, no_tags()}, [&](const v1::LifecycleRule& rule) {
    return after(rule.upload_days(), begun_ms, day);
  });
}

std::string_view transition_due(const v1::LifecycleRules& all, const subject& what,
                                std::string_view present, std::int64_t since_ms,
                                std::optional<std::uint64_t> newer, std::int64_t now_ms,
                                std::int64_t day) {
  // As in S3, smaller objects stay unless the rule has a size filter of its own.
  constexpr std::uint64_t usual_size_min = 128U << 10U;
  const auto coldness = [](std::string_view name) {
    return std::ranges::find(classes::tier_names,
                             classes::is_colder_tier(name) ? name : "STANDARD");
  };
  auto coldest = present;
  for (const auto& rule : all.rules()) {
    if (what.size < usual_size_min && !rule.has_larger_than() && !rule.has_smaller_than()) continue;
    for (const auto& one : rule.transitions()) {
      const auto at = one.has_date_ms() ? one.date_ms() : (since_ms / day + one.days() + 1) * day;
      if (at <= now_ms && one.noncurrent() == newer.has_value() &&
          newer.value_or(0) >= one.noncurrent_kept() &&
          coldness(one.storage_class()) > coldness(coldest) && is_about(rule, what))
        coldest = one.storage_class();
    }
  }
  return coldest == present ? std::string_view() : coldest;
}

}  // namespace dunlin::lifecycle
