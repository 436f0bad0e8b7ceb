/// JOBS VIEW: formats the output of `dunlin jobs`. Pure. The answers are in the order of
/// `of.nodes`.
#pragma once

#include "apps/cluster_view/node_answer.hpp"
#include "messages/jobs/job_report.pb.h"

namespace dunlin::commands {

using jobs_answers = std::vector<answer_of<jobs::JobReport>>;

/// Returns a row for each job on each node that has answered, ordered by job.
std::string jobs_text(const jobs_answers& answers);

std::string jobs_json(const topology::cluster& of, const jobs_answers& answers);

}  // namespace dunlin::commands
