#include "runtime/oidc/verifier.hpp"

#include "runtime/observe/log.hpp"
#include "runtime/oidc/key_source.hpp"
#include "runtime/oidc/token.hpp"

#include <boost/json.hpp>

#include <future>
#include <mutex>

namespace dunlin::oidc {

static constexpr std::int64_t reload_pause_ms = 5000, fresh_ms = 300'000, usable_ms = 86'400'000;
static constexpr double clock_skew_s = 60;

class key_cache {
public:
  key_cache(topology::oidc_provider given, std::shared_ptr<notices> board)
      : provider(std::move(given)), board_(std::move(board)) {}

  verdict::kind judge_signature(const token& given, std::int64_t now_ms) {
    const std::scoped_lock held{guard_};
    take_loaded(now_ms);
    const auto age = std::abs(now_ms - loaded_ms_);
    const auto is_signed = age < usable_ms && given.is_signed_by(keys_);
    if (is_signed && age < fresh_ms) return verdict::valid;
    if (!loading_.valid() && std::abs(now_ms - tried_ms_) >= reload_pause_ms) {
      began_ms_ = now_ms;
      loading_ = std::async(std::launch::async, load_keys, provider);
    }
    // While the provider is known to be down, nobody waits for it.
    if (has_failed_) return is_signed ? verdict::valid : verdict::unreachable;
    return loading_.valid() ? verdict::pending : verdict::invalid;
  }

  const topology::oidc_provider provider;

private:
  void take_loaded(std::int64_t now_ms) {
    if (!loading_.valid() ||
        loading_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      return;
    tried_ms_ = std::min(now_ms, began_ms_ + reload_pause_ms);
    try {
      keys_ = loading_.get();
      loaded_ms_ = began_ms_;
      has_failed_ = false;
      board_->withdraw(provider.issuer);
    } catch (const std::runtime_error& why) {
      has_failed_ = true;
      log::warn("oidc.keys_not_loaded", {{"issuer", provider.issuer}, {"reason", why.what()}});
      board_->post(provider.issuer, notices::weight::warning,
                   "the last attempt to load the keys of " + provider.issuer + " has failed");
    }
  }

  const std::shared_ptr<notices> board_;
  std::mutex guard_;
  boost::json::array keys_;
  std::future<boost::json::array> loading_;
  std::int64_t began_ms_ = 0, loaded_ms_ = 0, tried_ms_ = 0;
  bool has_failed_ = false;
};

/// The tags stand in one nested claim, or in a claim each. Returns false if one is malformed: it
/// must not be dropped, because a Deny may depend on it.
static bool read_session_tags(const boost::json::object& claims, verdict& into) {
  const std::string root = "https://aws.amazon.com/tags", flat = root + "/principal_tags/";
  auto is_sound = true;
  const auto texts_of = [&](const boost::json::value& given) {
    std::vector<std::string> all;
    for (const auto& one : given.is_array() ? given.get_array() : boost::json::array(1, given))
      if (one.is_string())
        all.emplace_back(one.get_string());
      else
        is_sound = false;
    return all;
  };
  const auto add_tag = [&](std::string_view key, const boost::json::value& given) {
    const auto values = texts_of(given);
    is_sound = is_sound && values.size() == 1;
    if (is_sound) into.tags.emplace_back(key, values.front());
  };
  const auto add_keys = [&](const boost::json::value* given) {
    if (given) std::ranges::move(texts_of(*given), std::back_inserter(into.transitive_keys));
  };
  for (const auto& one : claims)
    if (const std::string_view name = one.key(); name.starts_with(flat))
      add_tag(name.substr(flat.size()), one.value());
  add_keys(claims.if_contains(root + "/transitive_tag_keys"));
  const auto* nested = claims.if_contains(root);
  if (!nested) return is_sound;
  if (!nested->is_object()) return false;
  add_keys(nested->get_object().if_contains("transitive_tag_keys"));
  const auto* tags = nested->get_object().if_contains("principal_tags");
  if (!tags) return is_sound;
  if (!tags->is_object()) return false;
  for (const auto& one : tags->get_object())
    add_tag(one.key(), one.value());
  return is_sound;
}

static verdict judge_claims(const token& given, const topology::oidc_provider& by, double now_s) {
  const auto *end = given.claims().if_contains("exp"), *begin = given.claims().if_contains("nbf");
  verdict said{verdict::valid};
  said.subject = text_in(given.claims(), "sub");
  if (!end || !end->is_number() || said.subject.empty())
    return {verdict::invalid, "The token must have the claims exp and sub."};
  if (end->to_number<double>() + clock_skew_s <= now_s)
    return {verdict::expired, "The token has expired."};
  if (begin && (!begin->is_number() || begin->to_number<double>() > now_s + clock_skew_s))
    return {verdict::invalid, "The token is not valid yet."};
  const auto audiences = given.texts("aud");
  const auto accepted = std::ranges::find_first_of(audiences, by.audiences);
  if (accepted == audiences.end())
    return {verdict::invalid, "The token's audience is not in oidc.audiences."};
  if (!read_session_tags(given.claims(), said))
    return {verdict::invalid, "Each session tag in the token must have one string as its value."};
  said.audience = *accepted;
  said.provider = by.issuer.substr(by.issuer.find("//") + 2);
  if (said.provider.ends_with('/')) said.provider.pop_back();
  for (const auto& claim : given.claims())
    for (auto& value : given.texts(claim.key()))
      if (claim.key() != "aud" || value == said.audience)
        said.claims.emplace(claim.key(), std::move(value));
  return said;
}

verifier::verifier(const std::vector<topology::oidc_provider>& providers,
                   const std::shared_ptr<notices>& board) {
  for (const auto& one : providers)
    by_issuer_[one.issuer] = std::make_shared<key_cache>(one, board);
}

verdict verifier::check(const std::string& compact, std::int64_t now_ms) const {
  const token given(compact);
  if (given.claims().empty())
    return {verdict::invalid,
            "The token is not a JWT with one of the algorithms RS256, PS256 and ES256, or their "
            "forms with 384 or 512 bits."};
  const auto found = by_issuer_.find(text_in(given.claims(), "iss"));
  if (found == by_issuer_.end())
    return {verdict::invalid, "The topology file does not name the token's issuer."};
  const auto is = found->second->judge_signature(given, now_ms);
  if (is == verdict::invalid) return {is, "No key of the issuer has signed the token."};
  if (is != verdict::valid) return {is, "The node cannot load the keys of the token's issuer."};
  return judge_claims(given, found->second->provider, static_cast<double>(now_ms) / 1000);
}

}  // namespace dunlin::oidc
