/// What a request needs from its node in order to be recorded (docs/audit.md).
#pragma once

#include "actors/s3_gateway/task.hpp"
#include "messages/audit/audit.pb.h"
#include "messages/vocabulary.hpp"
#include "runtime/audit/recorder.hpp"

#include <chrono>

namespace dunlin::s3 {

/// Describes the answer so far.
struct answer_facts {
  int status = 0;
  bool is_relayed = false;  ///< it came from another region, which has recorded the request
  std::uint64_t bytes_in = 0, bytes_out = 0;
  std::uint64_t whole_bytes = 0;  ///< of the body, or of the object if the body is a range
  std::string version;
  std::chrono::nanoseconds total_time{}, response_time{};
};

class audit_port {
public:
  virtual ~audit_port() = default;
  virtual audit::recorder& recorder() = 0;
  virtual answer_facts answer() const = 0;
  virtual async<result<audit::RecordPage>> find_records(audit::RecordQuery query) = 0;
  virtual async<result<audit::KeyUse>> last_use(audit::KeyQuery query) = 0;
};

}  // namespace dunlin::s3
