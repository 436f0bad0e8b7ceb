/// Decides whether one version or file belongs on the list of lost objects.
#pragma once

#include "actors/scrub/span_check.hpp"

namespace dunlin::damage {

struct judgement {
  std::optional<Loss> loss{};  ///< it has neither a bucket's name nor a path yet
  bool is_unsure = false;      ///< no loss is proved, but it is not known to be readable either
};

/// A target that no longer exists is not lost.
task<judgement> examine(scrub_calls& at, span_checker& checker, const Target& target);
/// Examines a listed object again. The checker must be deep.
task<judgement> review(scrub_calls& at, span_checker& checker, const Loss& listed);

/// Asks for a scrub, because copies or a renamed object may need the same pages.
void suspect_copies(scrub_calls& at, const Loss& found);

/// Gives losses of one bucket their names, and puts them on the list.
task<void> record_losses(scrub_calls& at, const stored_bucket& bucket, std::vector<Loss> found);

/// Reviews one page of the list, corrects the list, and returns the page as it is now.
task<ListReply> review_page(scrub_calls& at, ListQuery::Page page);

}  // namespace dunlin::damage
