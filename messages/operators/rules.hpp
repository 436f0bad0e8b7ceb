/// The rules for operators and their tokens. Pure.
#pragma once

#include "messages/operators/operators.pb.h"

#include <optional>
#include <string_view>

namespace dunlin::operators {

inline constexpr std::string_view token_prefix = "dunlin-op-";
inline constexpr std::size_t token_id_letters = 12;
inline constexpr std::size_t name_bytes_max = 128, label_bytes_max = 64;
inline constexpr int tokens_max = 16;
inline constexpr std::int64_t token_day_ms = 86'400'000, token_life_ms = 90 * token_day_ms;
/// The cluster does not hear when an identity provider removes a person, so this is the delay.
inline constexpr std::int64_t provider_token_life_ms = 30 * token_day_ms;

inline bool is_personal_token(std::string_view text) { return text.starts_with(token_prefix); }
/// Accepts 1 to 128 bytes of UTF-8 without control characters.
bool is_valid_name(std::string_view name);

struct standing {
  std::string refusal{};  ///< empty: the caller is accepted
  bool may_change = false;
  std::int64_t end_ms = 0;  ///< of the caller's token; 0: none
};
/// Returns what a named caller may still do. `held` is null if nobody has that name.
standing standing_of(const Caller& caller, const Operator* held, std::int64_t now_ms);

struct outcome {
  std::string refusal{};
  bool is_denied = false;
  std::optional<Operator> record{};  ///< what to store; none: the operator is removed
};
struct change_setting {
  const Operator* subject;  ///< the stored record of subject_of(); may be null
  const Operator* caller;   ///< the stored record of the caller; may be null
  std::int64_t now_ms;
  std::uint64_t generation;  ///< for a new operator
};
const std::string& subject_of(const OperatorChange& change);
outcome apply_change(const OperatorChange& change, const change_setting& at);

}  // namespace dunlin::operators
