#include "apps/console/tickets.hpp"

#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>

#include <charconv>

namespace dunlin::console {

std::string seal(const ticket& what, const std::string& admin_token, const std::string& node) {
  auto claim = fmt::format("{}{}", what.may_change ? 'a' : 'r', what.end_ms);
  if (!what.caller.empty()) claim += '_' + crypto::hex(what.caller);
  return claim + '-' +
         crypto::hex(crypto::hmac_sha256(admin_token, fmt::format("console/{}/{}", node, claim)));
}

std::optional<ticket> unseal(std::string_view text, const std::vector<std::string>& admin_tokens,
                             std::int64_t now_ms, const std::string& node) {
  if (text.empty()) return std::nullopt;
  ticket claimed{text.front() == 'a'};
  std::from_chars(text.begin() + 1, text.end(), claimed.end_ms);
  const auto claim = text.substr(0, text.rfind('-'));
  if (const auto mark = claim.find('_'); mark != claim.npos)
    if (auto caller = crypto::from_hex(claim.substr(mark + 1))) claimed.caller = std::move(*caller);
  for (const auto& token : admin_tokens)
    if (crypto::constant_time_equal(text, seal(claimed, token, node)) && now_ms < claimed.end_ms)
      return claimed;
  return std::nullopt;
}

}  // namespace dunlin::console
