/// OPTIMIZER: proposes settings for a file bucket from its measured use (F22). No setting is part
/// of a row's key, so each can change at any time. Pure.
#pragma once

#include "messages/files/protocol.hpp"

#include <vector>

namespace dunlin::files {

/// Adds them up. Large sums are halved, so that old use fades.
Usage recent_usage(const Usage& before, const Usage& more);

/// Changes the settings, and says why. Too few measurements give no proposal.
std::vector<BucketReport::Proposal> optimize(FileSettings& settings, const Usage& used);

/// Keeps the optimizer from taking back the values that somebody has set by hand.
void keep_chosen(FileSettings& settings, const FileSettings& chosen);

}  // namespace dunlin::files
