#include "runtime/walks/rewind_plan.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ranges>

namespace dunlin::walks {

/// Metadata could be chosen to give other bytes the same fingerprint.
static bool is_equal(const v1::ListedObject& a, const v1::ListedObject& b) {
  return a.fingerprint() != 0 && a.fingerprint() == b.fingerprint() && a.etag() == b.etag();
}

/// `versions` are those of one key, newest first.
static std::optional<rewind_step> step_for(const auto& versions, const Rewind& rewind) {
  const auto then = std::ranges::find_if(
      versions, [&](const auto& one) { return one.modified_ms() <= rewind.to_ms(); });
  const auto& newest = *versions.begin();
  // A null version was written without versioning, and may have replaced another one.
  const auto has_gap =
      std::any_of(versions.begin(), then, [](const auto& one) { return one.version() == 0; });
  if (has_gap || (then == versions.end() && rewind.may_have_expired()))
    return rewind_step{.newest = &newest, .is_unknown = true};
  if (then == versions.end() || then->delete_marker())
    return newest.delete_marker() ? std::nullopt : std::optional(rewind_step{.newest = &newest});
  if (then == versions.begin() || is_equal(newest, *then)) return std::nullopt;
  return rewind_step{.newest = &newest, .former = &*then};
}

static std::optional<rewind_step> step_for_pair(const v1::ListedObject& now,
                                                const v1::ListedObject& then) {
  if (then.delete_marker())
    return now.delete_marker() ? std::nullopt : std::optional(rewind_step{.newest = &now});
  if (then.fingerprint() == 0) return rewind_step{.newest = &now, .is_unknown = true};
  return is_equal(now, then) ? std::nullopt
                             : std::optional(rewind_step{.newest = &now, .former = &then});
}

std::vector<rewind_step> rewind_steps(const v1::QueryReply& listed, const Rewind& rewind) {
  std::vector<rewind_step> all;
  const auto& rows = listed.objects();
  for (auto first = rows.begin(); first != rows.end();) {
    const auto end =
        std::find_if(first, rows.end(), [&](const auto& one) { return one.key() != first->key(); });
    const auto step = rewind.source() == Rewind::VERSIONS
                          ? step_for(std::ranges::subrange(first, end), rewind)
                          : step_for_pair(*first, *std::prev(end));
    if (step) all.push_back(*step);
    first = end;
  }
  return all;
}

std::vector<std::vector<rewind_step>> in_stages(const std::vector<rewind_step>& steps,
                                                const Rewind& rewind) {
  if (rewind.source() != Rewind::SNAPSHOT) return {steps};
  std::map<std::ptrdiff_t, std::vector<rewind_step>> stages;
  for (const auto& one : steps) {
    const auto& key = one.newest->key();
    const auto rank = key.ends_with('/') ? std::ranges::count(key, '/') : PTRDIFF_MAX;
    stages[one.former ? rank : -rank].push_back(one);
  }
  return {std::from_range, stages | std::views::values};
}

v1::QueryReply paired(const v1::QueryReply& now, const v1::QueryReply& then) {
  v1::QueryReply both;
  std::map<std::string, std::array<const v1::ListedObject*, 2>> by_key;
  for (const auto* page : {&now, &then}) {
    for (const auto& one : page->objects())
      by_key[one.key()][page == &now ? 0 : 1] = &one;
    const auto& end = std::max(page->next_after(), page->resume_after());
    if (page->truncated() && (!both.truncated() || end < both.next_after())) {
      both.set_truncated(true);
      both.set_next_after(end);
    }
  }
  for (const auto& [key, pair] : by_key) {
    if (both.truncated() && key > both.next_after()) break;
    for (const auto* one : pair) {
      auto& added = *both.add_objects();
      added.set_key(key);
      added.set_size(one ? one->size() : 0);
      added.set_fingerprint(one ? one->fingerprint() : 0);
      added.set_delete_marker(one == nullptr);
    }
  }
  return both;
}

bool expires_versions(const v1::LifecycleRules& rules, std::string_view prefix, std::int64_t days) {
  return std::ranges::any_of(rules.rules(), [&](const v1::LifecycleRule& rule) {
    return rule.enabled() && rule.noncurrent_days() + rule.noncurrent_kept() > 0 &&
           rule.noncurrent_days() <= days &&
           (prefix.starts_with(rule.prefix()) || rule.prefix().starts_with(prefix));
  });
}

}  // namespace dunlin::walks
