#include "apps/importing/policy_review.hpp"

#include <fmt/format.h>

namespace dunlin::importing {

std::string policy_review::translate(const std::string& name, const std::string& json,
                                     policy_origin from) {
  const auto replacement = replacements_.extract(name);
  if (replacement) from.is_minio = false;
  const auto made = translate_policy(replacement ? replacement.mapped() : json, from);
  if (!made.refusal.empty()) {
    refused_.insert(name);
    to_.say(fmt::format("stops the import: {:?}: {}", name, made.refusal));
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

void policy_review::expect_safe() const {
  if (!refused_.empty())
    throw std::runtime_error{fmt::format(
        "nothing was imported, because somebody could gain rights; write a policy for Dunlin, and "
        "give it with --replace-policy {}=FILE",
        *refused_.begin())};
  if (!replacements_.empty())
    throw std::runtime_error{
        fmt::format("nothing was imported: --replace-policy names {:?}, which --plan does not list",
                    replacements_.begin()->first)};
}

}  // namespace dunlin::importing
