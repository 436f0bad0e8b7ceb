#include "runtime/walks/rewind_plan.hpp"

#include <algorithm>
#include <optional>
#include <ranges>

namespace dunlin::walks {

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
  // Metadata could be chosen to give other bytes the same fingerprint.
  const auto is_equal = newest.fingerprint() != 0 && newest.fingerprint() == then->fingerprint() &&
                        newest.etag() == then->etag();
  if (then == versions.begin() || is_equal) return std::nullopt;
  return rewind_step{.newest = &newest, .former = &*then};
}

std::vector<rewind_step> rewind_steps(const v1::QueryReply& listed, const Rewind& rewind) {
  std::vector<rewind_step> all;
  const auto& rows = listed.objects();
  for (auto first = rows.begin(); first != rows.end();) {
    const auto end =
        std::find_if(first, rows.end(), [&](const auto& one) { return one.key() != first->key(); });
    if (const auto step = step_for(std::ranges::subrange(first, end), rewind)) all.push_back(*step);
    first = end;
  }
  return all;
}

bool expires_versions(const v1::LifecycleRules& rules, std::string_view prefix, std::int64_t days) {
  return std::ranges::any_of(rules.rules(), [&](const v1::LifecycleRule& rule) {
    return rule.enabled() && rule.noncurrent_days() + rule.noncurrent_kept() > 0 &&
           rule.noncurrent_days() <= days &&
           (prefix.starts_with(rule.prefix()) || rule.prefix().starts_with(prefix));
  });
}

}  // namespace dunlin::walks
