/// TICKETS: an operator's right and its end, sealed with the admin token, so that a new admin token
/// ends them all. A named operator's ticket also counts only while the registrar accepts it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::console {

inline constexpr std::int64_t code_life_ms = 300'000, ticket_life_ms = 28'800'000;

struct ticket {
  bool may_change = false;
  std::int64_t end_ms = 0;
  std::string caller{};  ///< a serialized operators::Caller; empty: a shared token has bought it
};

/// With a node's name it is the code of a sign-in link, which only that node accepts.
std::string seal(const ticket& what, const std::string& admin_token, const std::string& node = {});
std::optional<ticket> unseal(std::string_view text, const std::vector<std::string>& admin_tokens,
                             std::int64_t now_ms, const std::string& node = {});

}  // namespace dunlin::console
