/// RECORDS: the JSON that consumers receive (docs/events.md). Pure.
#pragma once

#include "messages/dunlin/v1/cache.pb.h"
#include "messages/events/rules.hpp"
#include "runtime/outlets/outlet.hpp"

namespace dunlin::events {

/// These two leave the topic empty.
outlets::message message_of(const Event& event, const std::string& region, const std::string& host);
outlets::message test_message(const std::string& bucket, const std::string& request,
                              const std::string& host, std::int64_t now_ms);

inline constexpr std::size_t bucket_id_bytes = 16;
using bucket_names = std::map<std::string, std::string, std::less<>>;  ///< by id

/// An object of an unknown bucket is reported as a change to anything.
std::string updates_record(const v1::TypeUpdates& changes, const bucket_names& names);
/// Returns nothing unless the news cover all these partitions.
std::optional<std::string> news_record(const v1::QueueNews& news, const std::string& type,
                                       const std::set<std::uint32_t>& partitions,
                                       std::int64_t sent_ms);
std::uint64_t last_ordinal(const v1::PartitionNews& news, std::string_view type);

}  // namespace dunlin::events
