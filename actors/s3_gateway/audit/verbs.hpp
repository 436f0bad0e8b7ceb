/// The S3 operations of server access logging and of the audit log (docs/audit.md).
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

task<void> get_logging(context& c);
task<void> put_logging(context& c);
/// Serves the PUT with which this node stores a log object, as the logging service.
task<void> deliver_log(context& c);

/// Answers with the records of the caller's account, as JSON.
task<void> get_audit_records(context& c);

}  // namespace dunlin::s3
