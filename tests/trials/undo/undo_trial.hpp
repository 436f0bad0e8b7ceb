/// UNDO TRIAL: copies, renames, rewinds and empties one bucket during splits, changes of class,
/// backups and failovers. The seed chooses a bucket with versions, with a history, or with files.
#pragma once

#include "tests/trials/trial_report.hpp"

namespace dunlin::testkit {

trial_report run_undo_trial(const trial_options& what);

}  // namespace dunlin::testkit
