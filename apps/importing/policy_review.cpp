#include "apps/importing/policy_review.hpp"

#include <fmt/format.h>

namespace dunlin::importing {

std::string policy_review::translate(const std::string& name, const std::string& json,
                                     policy::policy_origin from) {
  const auto replacement = replacements_.extract(name);
  from.is_for_dunlin = !replacement.empty();
  if (replacement) from.is_minio = false;
  const auto made = policy::translate_policy(replacement ? replacement.mapped() : json, from);
  if (!made.refusal.empty()) {
    to_.stop(
        fmt::format("{0:?}: {1}; write a policy for Dunlin, and give it with --replace-policy "
                    "{0}=FILE",
                    name, made.refusal));
    return {};
  }
  if (shows_all_) {
    to_.say(fmt::format("{:?}{}: {}", name, replacement ? " (replaced)" : "",
                        made.document.empty() ? "no statement is left" : made.document));
    for (const auto& change : made.changes)
      to_.say("  " + change);
  }
  for (const auto& loss : made.losses)
    to_.leave_out(fmt::format("{:?}: {}", name, loss));
  return made.document;
}

void policy_review::expect_all_used() const {
  if (!replacements_.empty())
    throw std::runtime_error{
        fmt::format("nothing was imported: --replace-policy names {:?}, which --plan does not list",
                    replacements_.begin()->first)};
}

}  // namespace dunlin::importing
