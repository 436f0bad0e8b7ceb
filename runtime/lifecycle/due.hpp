/// DUE: when the lifecycle rules of a bucket end a version or an upload. Pure. The gateway tells
/// clients of it, the expirer brings it about.
#pragma once

#include "messages/dunlin/v1/settings.pb.h"

#include <cstdint>
#include <optional>
#include <string_view>

namespace dunlin::lifecycle {

inline constexpr std::int64_t day_ms = 24 * 3'600'000;

/// What a rule's filter looks at.
struct subject {
  std::string_view key;
  std::uint64_t size = 0;
  const google::protobuf::RepeatedPtrField<v1::Header>& tags;
};

/// The earliest that any rule says. Refers to the rules.
struct due {
  std::int64_t at_ms = 0;
  const v1::LifecycleRule* by = nullptr;
};

/// `day` is the length of a day in milliseconds, which a test cluster may shorten.
std::optional<due> of_current(const v1::LifecycleRules& all, const subject& what,
                              std::int64_t written_ms, std::int64_t day = day_ms);

/// `since_ms`: when its successor was written. `newer`: noncurrent versions of its key that are.
std::optional<due> of_noncurrent(const v1::LifecycleRules& all, const subject& what,
                                 std::int64_t since_ms, std::uint64_t newer,
                                 std::int64_t day = day_ms);

/// Of a delete marker that hides nothing.
std::optional<due> of_lone_marker(const v1::LifecycleRules& all, std::string_view key,
                                  std::int64_t written_ms, std::int64_t day = day_ms);

std::optional<due> of_upload(const v1::LifecycleRules& all, std::string_view key,
                             std::int64_t begun_ms, std::int64_t day = day_ms);

/// Returns the coldest storage class that is due, if that is colder than the present one. `newer`
/// is given for a noncurrent version, as is the time of its successor.
std::string_view transition_due(const v1::LifecycleRules& all, const subject& what,
                                std::string_view present, std::int64_t since_ms,
                                std::optional<std::uint64_t> newer, std::int64_t now_ms,
                                std::int64_t day);

}  // namespace dunlin::lifecycle
