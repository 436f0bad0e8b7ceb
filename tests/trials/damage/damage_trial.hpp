/// DAMAGE TRIAL: bits flip in the metadata of one replica, all clocks jump together, and more disks
/// are lost than the classes tolerate. The list of lost objects must name exactly what cannot be
/// read, and nothing else may be lost.
#pragma once

#include "tests/trials/trial_report.hpp"

namespace dunlin::testkit {

trial_report run_damage_trial(const trial_options& what);

}  // namespace dunlin::testkit
