#include "runtime/kms/key_names.hpp"

#include "messages/account.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

#include <charconv>
#include <map>

namespace dunlin::kms {

namespace {

constexpr std::size_t key_name_bytes_max = 64, key_id_bytes_max = 256;

bool strip(std::string_view& text, std::string_view prefix) {
  const auto has_it = text.starts_with(prefix);
  if (has_it) text.remove_prefix(prefix.size());
  return has_it;
}

template <class Number>
void read_number(const std::string& text, Number& into) {
  std::from_chars(text.data(), text.data() + text.size(), into);
}

}  // namespace

bool is_key_name(std::string_view name) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  };
  // Vault refuses a name that ends with a dash.
  return !name.empty() && name.size() <= key_name_bytes_max &&
         std::ranges::all_of(name, is_plain) && !name.starts_with('-') && !name.ends_with('-');
}

std::optional<key_name> parse_key_id(std::string_view id, std::string_view account) {
  if (id.empty()) return key_name{std::string(account), std::string(default_key)};
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (id.size() > key_id_bytes_max || !std::ranges::all_of(id, is_visible)) return {};
  // MinIO's clients write arn:aws:kms:NAME.
  if (strip(id, "arn:aws:kms:") && id.find(':') != std::string_view::npos) {
    id.remove_prefix(id.find(':') + 1);
    account = id.substr(0, id.find(':'));
    id.remove_prefix(account.size());
    if (!accounts::is_id(account) || !(strip(id, ":key/") || strip(id, ":alias/"))) return {};
  } else {
    strip(id, "alias/");
  }
  if (id == "aws/s3") id = default_key;
  if (!is_key_name(id)) return {};
  return key_name{std::string(account), std::string(id)};
}

std::string arn_of(const key_name& key, std::string_view region) {
  return fmt::format("arn:aws:kms:{}:{}:key/{}", region, key.account, key.name);
}

std::string row_of(const key_name& key) {
  return accounts::qualified(key.account, std::string(row_mark) + key.name);
}

key_state state_in(const v1::Particulars& row) {
  key_state state;
  for (const auto& tag : row.tags()) {
    if (tag.name() == "state") state.is_enabled = tag.value() == "enabled";
    if (tag.name() == "version") read_number(tag.value(), state.version);
    if (tag.name() == "rotated_ms") read_number(tag.value(), state.rotated_ms);
  }
  return state;
}

v1::Particulars particulars_of(const key_state& state) {
  v1::Particulars row;
  const auto add = [&](const std::string& name, const std::string& value) {
    auto& tag = *row.add_tags();
    tag.set_name(name);
    tag.set_value(value);
  };
  add("rotated_ms", std::to_string(state.rotated_ms));
  add("state", state.is_enabled ? "enabled" : "disabled");
  add("version", std::to_string(state.version));
  return row;
}

std::optional<std::string> parse_context(std::string_view header) {
  const auto text = crypto::from_base64(header);
  if (!text) return {};
  boost::system::error_code error;
  const auto value = boost::json::parse(*text, error);
  if (error || !value.is_object()) return {};
  std::map<std::string, std::string> sorted;
  for (const auto& pair : value.get_object()) {
    if (!pair.value().is_string()) return {};
    sorted[std::string(pair.key())] = std::string(pair.value().get_string());
  }
  return boost::json::serialize(boost::json::value_from(sorted));
}

}  // namespace dunlin::kms
