/// CONDITION KEYS: the one list of AWS's keys. It decides which policies may be stored
/// (vocabulary.hpp), and where each value comes from (facts.hpp). Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace dunlin::policy {

enum class key_source : std::uint8_t {
  // The principal.
  user_id,
  user_name,
  principal_arn,
  principal_account,
  principal_type,
  principal_tag,
  is_service,
  service_name,
  via_service,
  second_factor,
  issue_time,
  // The time and the place.
  current_time,
  epoch_time,
  region,
  resource_account,
  // The connection and the signature.
  address,
  transport,
  endpoint,
  client_header,
  signature_kind,
  signature_version,
  signature_age,
  payload_hash,
  // What is asked for.
  header,
  if_none_match,
  parameter,
  creation,
  existing_tag,
  new_object,  ///< it describes the object that is written, so the parts of an upload inherit it
  verb,        ///< only the code that asks for the right knows it
  none,        ///< AWS has the key, but no request here has a value for it
};

/// Which requests can have a value.
enum class key_scope : std::uint8_t {
  any,
  management,  ///< those of IAM and STS
  tagging,     ///< the same, although AWS also has the key in S3
  services,    ///< a service assumes a role, or delivers a log
};

struct condition_key {
  std::string_view name;  ///< in lower case; after a final slash follows the name of a tag
  key_source source = key_source::none;
  std::string_view field{};  ///< the header or parameter that has the value
  key_scope scope = key_scope::any;
};

std::span<const condition_key> condition_keys();
/// Takes the key in lower case. Returns null unless it is in the list.
const condition_key* find_condition_key(std::string_view key);
bool describes_new_object(std::string_view key);
/// Whether it has the form ISSUER:CLAIM. An issuer differs from a service by a dot, a path or a
/// port.
bool names_a_claim(std::string_view key);

}  // namespace dunlin::policy
