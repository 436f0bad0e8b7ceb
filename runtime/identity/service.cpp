#include "runtime/identity/service.hpp"

#include "runtime/oidc/token.hpp"

#include <condition_variable>

namespace dunlin::identity {

static constexpr int key_polls_max = 160;
static constexpr std::chrono::milliseconds key_poll_pause{50};

static std::string only_value(const claim_values& claims, const std::string& claim) {
  return claims.count(claim) == 1 ? claims.find(claim)->second : "";
}

service::service(const topology::settings& of, const topology::node& self,
                 const std::shared_ptr<notices>& board, std::shared_ptr<metrics> counts,
                 std::shared_ptr<const wall_clock> clock)
    : providers_(of.oidc),
      has_console_(self.console.has_value()),
      settings_(of.sections.get<topology::sign_in_settings>()),
      counts_(std::move(counts)),
      clock_(std::move(clock)),
      health_(board, counts_),
      tokens_(providers_, settings_, board),
      passwords_(of.sections.get<topology::directory_settings>(), health_, *clock_) {
  if (!providers_.empty() || !passwords_.urls().empty())
    prober_ = std::jthread([this](const std::stop_token& stop) { probe_until(stop); });
}

const topology::oidc_provider* service::provider(std::string_view issuer) const {
  const auto found = std::ranges::find(providers_, issuer, &topology::oidc_provider::issuer);
  return found == providers_.end() ? nullptr : &*found;
}

outcome service::counted(const std::string& method, outcome said) {
  constexpr std::array results{"accepted", "refused", "unavailable", "throttled"};
  counts_
      ->counter("dunlin_sign_ins_total",
                "Counts the checks of LDAP passwords, and of the codes of identity providers.",
                {{"method", method}, {"result", results.at(said.is)}})
      .add();
  return said;
}

outcome service::check_password(const password_attempt& given) {
  return counted("ldap", passwords_.check(given));
}

std::future<outcome> service::start_password_check(password_attempt given) {
  const auto address = given.address;
  auto started = password_checks_.start(
      address, [this, given = std::move(given)] { return check_password(given); });
  if (!started.valid()) counted("ldap", {outcome::throttled});
  return started;
}

std::string service::authorization_url(const topology::oidc_provider& at, const oidc::attempt& of,
                                       const std::string& state) {
  try {
    return oidc::authorization_url(at, of, state);
  } catch (const std::runtime_error& why) {
    health_.note(at.issuer, why.what());
    return {};
  }
}

outcome service::redeem_code(const topology::oidc_provider& at, const oidc::attempt& of,
                             const std::string& code) {
  try {
    return counted("oidc", judge_id_token(at, of, oidc::redeem_code(at, of, code)));
  } catch (const oidc::refused_code& why) {
    return counted("oidc", {outcome::refused,
                            std::string("The provider has refused the sign-in: ") + why.what()});
  } catch (const std::runtime_error& why) {
    health_.note(at.issuer, why.what());
    return counted("oidc", {outcome::unavailable, "The provider does not answer."});
  }
}

outcome service::judge_id_token(const topology::oidc_provider& at, const oidc::attempt& of,
                                std::string token) {
  using oidc::verdict;
  if (oidc::claimed_issuer(token) != at.issuer)
    return {outcome::refused, "The provider's token is malformed, or names another issuer."};
  // The provider has just answered, so it is worth waiting even if its keys failed to load before.
  const auto waits = [](const verdict& one) {
    return one.is == verdict::pending || one.is == verdict::unreachable;
  };
  auto said = tokens_.check(token, clock_->now_ms());
  for (int polls = 0; waits(said) && polls < key_polls_max; ++polls) {
    std::this_thread::sleep_for(key_poll_pause);
    said = tokens_.check(token, clock_->now_ms());
  }
  if (said.is != verdict::valid)
    return {waits(said) ? outcome::unavailable : outcome::refused, said.reason};
  if (std::ranges::count(oidc::token(token).texts("aud"), at.console_client) == 0 ||
      (said.claims.contains("azp") && only_value(said.claims, "azp") != at.console_client))
    return {outcome::refused, "The provider's token is for another client."};
  if (only_value(said.claims, "nonce") != of.nonce())
    return {outcome::refused, "The token's nonce is not that of this sign-in."};
  return {outcome::accepted,
          "",
          name_in(said.claims, at.name_claim),
          said.claims,
          entitlement_of(at.grants, said.claims),
          std::move(token)};
}

void service::probe_provider(const topology::oidc_provider& at) {
  try {
    oidc::client_secret(at);
    oidc::authorization_url(at, {}, "");
    health_.note(at.issuer, "");
  } catch (const std::runtime_error& why) {
    health_.note(at.issuer, why.what());
  }
}

void service::probe_until(const std::stop_token& stop) {
  std::mutex guard;
  std::condition_variable_any pause;
  for (std::unique_lock held{guard}; !stop.stop_requested();) {
    for (const auto& url : passwords_.urls())
      if (!stop.stop_requested()) passwords_.probe(url);
    for (const auto& one : providers_)
      if (!stop.stop_requested() && has_console_ && !one.console_client.empty())
        probe_provider(one);
    tokens_.retry_failed(clock_->now_ms());
    pause.wait_for(held, stop, settings_.probe_interval, [] { return false; });
  }
}

}  // namespace dunlin::identity
