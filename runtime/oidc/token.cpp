#include "runtime/oidc/token.hpp"

#include <cjose/cjose.h>
#include <boost/json.hpp>

#include <memory>

namespace dunlin::oidc {

namespace json = boost::json;

static constexpr std::size_t rsa_bits_min = 2048;

static auto imported(const std::string& compact) {
  return std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)>(
      cjose_jws_import(compact.data(), compact.size(), nullptr), cjose_jws_release);
}

/// Returns "RSA", the name of a curve, or "" if the algorithm is not accepted (RFC 7518,
/// section 3.1).
static std::string_view key_type_for(std::string_view algorithm) {
  for (const auto* one : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"})
    if (algorithm == one) return "RSA";
  if (algorithm == "ES256") return "P-256";
  if (algorithm == "ES384") return "P-384";
  return algorithm == "ES512" ? "P-521" : "";
}

static bool suits(const json::value& key, const std::string& algorithm, const std::string& id) {
  const auto is_absent_or = [&](const char* name, const std::string& wanted) {
    return text_in(key, name).empty() || text_in(key, name) == wanted;
  };
  const auto type = text_in(key, "kty");
  return (type == "EC" ? text_in(key, "crv") : type) == key_type_for(algorithm) &&
         is_absent_or("use", "sig") && is_absent_or("alg", algorithm) &&
         (id.empty() || is_absent_or("kid", id));
}

std::string text_in(const json::value& object, std::string_view name) {
  const auto* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found && found->is_string() ? std::string(found->get_string()) : "";
}

token::token(std::string compact) : compact_(std::move(compact)) {
  const auto parsed = imported(compact_);
  std::uint8_t* payload = nullptr;
  std::size_t size = 0;
  if (!parsed || !cjose_jws_get_plaintext(parsed.get(), &payload, &size, nullptr)) return;
  auto* header = cjose_jws_get_protected(parsed.get());
  if (const auto* text = cjose_header_get(header, "alg", nullptr)) algorithm_ = text;
  if (const auto* text = cjose_header_get(header, "kid", nullptr)) key_id_ = text;
  const std::unique_ptr<char, cjose_dealloc_fn_t> extensions(
      cjose_header_get_raw(header, "crit", nullptr), cjose_get_dealloc());
  if (extensions || key_type_for(algorithm_).empty()) return;
  json::error_code ignored;
  const auto read = json::parse({reinterpret_cast<const char*>(payload), size}, ignored);
  if (read.is_object()) claims_ = read.get_object();
}

std::vector<std::string> token::texts(std::string_view claim) const {
  std::vector<std::string> all;
  const auto add = [&](const json::value& one) {
    if (one.is_string()) all.emplace_back(one.get_string());
    if (one.is_bool() || one.is_int64()) all.push_back(json::serialize(one));
  };
  const auto* found = claims_.if_contains(claim);
  json::value whole;
  if (json::error_code ignored; !found && claim.starts_with('/'))
    found = (whole = claims_).find_pointer(claim, ignored);
  if (found) add(*found);
  if (found && found->is_array()) std::ranges::for_each(found->get_array(), add);
  return all;
}

bool token::is_signed_by(const json::array& keys, std::size_t tries_max) const {
  std::size_t tries = 0;
  return !claims_.empty() && std::ranges::any_of(keys, [&](const json::value& one) {
    if (!suits(one, algorithm_, key_id_) || ++tries > tries_max) return false;
    const auto text = json::serialize(one);
    const std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)> key(
        cjose_jwk_import(text.data(), text.size(), nullptr), cjose_jwk_release);
    return key &&
           (algorithm_.starts_with("ES") ||
            cjose_jwk_get_keysize(key.get(), nullptr) >= rsa_bits_min) &&
           cjose_jws_verify(imported(compact_).get(), key.get(), nullptr);
  });
}

}  // namespace dunlin::oidc
