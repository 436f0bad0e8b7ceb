#include "actors/s3_gateway/object_lock.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"
#include "runtime/policy/iso_time.hpp"

namespace dunlin::s3 {

std::optional<v1::Retention::Mode> retention_mode(std::string_view word) {
  if (word == "GOVERNANCE") return v1::Retention::GOVERNANCE;
  if (word == "COMPLIANCE") return v1::Retention::COMPLIANCE;
  return {};
}

std::string_view word_of(v1::LegalHold hold) { return hold == v1::HOLD_ON ? "ON" : "OFF"; }

std::optional<v1::LegalHold> legal_hold(std::string_view word) {
  for (const auto hold : {v1::HOLD_ON, v1::HOLD_OFF})
    if (word == word_of(hold)) return hold;
  return {};
}

v1::Retention read_retention(v1::Retention::Mode mode, std::string_view until,
                             std::int64_t now_ms) {
  const auto until_ms = policy::parse_iso_time(until);
  if (!until_ms || *until_ms <= now_ms)
    throw error(
        "InvalidArgument",
        "The retain-until date must be in the future, and written as 2030-01-31T00:00:00Z.");
  v1::Retention out;
  out.set_mode(mode);
  out.set_until_ms(*until_ms);
  return out;
}

std::optional<v1::Retention> retention_in(const http::request& request, std::int64_t now_ms) {
  const auto word = header_text(request, "x-amz-object-lock-mode");
  const auto until = header_text(request, "x-amz-object-lock-retain-until-date");
  if (word.empty() && until.empty()) return {};
  const auto mode = retention_mode(word);
  if (!mode || until.empty())
    throw error("InvalidArgument",
                "Send x-amz-object-lock-mode, GOVERNANCE or COMPLIANCE, together with "
                "x-amz-object-lock-retain-until-date.");
  return read_retention(*mode, until, now_ms);
}

v1::LegalHold legal_hold_in(const http::request& request) {
  const auto word = header_text(request, "x-amz-object-lock-legal-hold");
  if (word.empty()) return v1::HOLD_UNSET;
  const auto hold = legal_hold(word);
  if (!hold) throw error("InvalidArgument", "x-amz-object-lock-legal-hold must be ON or OFF.");
  return *hold;
}

}  // namespace dunlin::s3
