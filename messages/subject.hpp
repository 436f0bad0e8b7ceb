/// SUBJECT: which key of which bucket a command or a query is about; of many, the least. That
/// decides which partition is asked. No CAF.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"

#include <string_view>

namespace dunlin {

/// Lives as long as the message. All empty: it is about no bucket; without a key: about a whole
/// one.
struct subject {
  std::string_view bucket_id{}, key{};
};

subject subject_of(const v1::Command& command);
subject subject_of(const v1::PartitionQuery& query);

}  // namespace dunlin
