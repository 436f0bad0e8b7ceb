#include "apps/console/sign_in.hpp"

#include "apps/admin/admin_http.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/chrono.h>
#include <boost/json.hpp>

namespace dunlin::console {

static std::string bearer_of(const http::request& request) {
  constexpr std::string_view scheme = "Bearer ";
  const auto* given = request.find("Authorization");
  return given && given->starts_with(scheme) ? given->substr(scheme.size()) : "";
}

/// The page gets the root user's signing keys for the days of its ticket, but not the secret.
static boost::json::value root_signer(const topology::cluster& of, std::int64_t now_ms) {
  const auto root = assembly::read_credentials(of);
  if (!root) return nullptr;
  boost::json::object days;
  for (const auto ms : {now_ms, now_ms + ticket_life_ms}) {
    const auto day = fmt::format("{:%Y%m%d}", fmt::gmtime(static_cast<std::time_t>(ms / 1000)));
    days[day] = crypto::hex(crypto::hmac_sha256("AWS4" + root->secret_key, day));
  }
  return boost::json::object{{"accessKey", root->access_key}, {"days", days}};
}

std::optional<bool> sign_in::judge(const std::string& secret, const std::string& token) {
  const auto equals = [&](const std::string& known) {
    return crypto::constant_time_equal(crypto::sha256::of(secret), crypto::sha256::of(known));
  };
  if (equals(token)) return true;
  if (equals(assembly::reading_token(token))) return false;
  const auto now_ms = clock_.now_ms();
  const auto code = unseal(secret, {token}, now_ms, self_);
  // This process does not know which codes were used before it started.
  if (!code || code->end_ms - code_life_ms < started_ms_) return std::nullopt;
  const std::scoped_lock held{guard_};
  std::erase_if(used_codes_, [&](const auto& one) { return one.second < now_ms; });
  if (!used_codes_.emplace(secret, code->end_ms).second) return std::nullopt;
  return code->may_change;
}

void sign_in::serve(const http::exchange_ptr& exchange) {
  for (const auto& token : tokens_()) {
    const auto may_change = judge(bearer_of(exchange->request()), token);
    if (!may_change) continue;
    log::info("console.signed_in",
              {{"peer", exchange->request().peer}, {"token", *may_change ? "admin" : "reading"}});
    const auto now_ms = clock_.now_ms();
    // A ticket ends with the token that has bought it.
    const boost::json::object session{
        {"ticket", seal({*may_change, now_ms + ticket_life_ms}, token)},
        {"mayChange", *may_change},
        {"signer", *may_change ? root_signer(cluster_, now_ms) : nullptr}};
    return assembly::respond_json(exchange, boost::json::serialize(session));
  }
  assembly::refuse(
      exchange, 401,
      "The token is wrong, or the link is used or has expired. Run dunlin console for a new link.");
}

std::optional<ticket> sign_in::ticket_of(const http::request& request) const {
  return unseal(bearer_of(request), tokens_(), clock_.now_ms());
}

}  // namespace dunlin::console
