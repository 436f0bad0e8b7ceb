/// QUOTA STATUS: what is sent to POST /quota of a node's admin listener, and what it answers.
/// Shared by the node and the command line.
/// {"bucket","action":"show"|"set"|"reset","bytes_max":N,"objects_max":N}
/// {"name","bucket","quota":{"bytes","objects","bytes_max":N|null,"objects_max":N|null,"counting"}|null}
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "messages/vocabulary.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace dunlin::assembly {

enum class quota_action : std::uint8_t { show, set, reset };

struct quota_wish {
  std::string bucket;
  quota_action action = quota_action::show;
  v1::Quota::Limits limits{};  ///< those that are not given stay
};

struct quota_status {
  node_id name;
  std::string bucket;
  std::optional<v1::Quota> quota;
};

std::string to_json(const quota_wish& wish);
std::string to_json(const quota_status& status);

/// ec::bad_message if it is no such JSON; of a wish, also if it has other members.
result<quota_wish> parse_quota_wish(std::string_view json);
result<quota_status> parse_quota_status(std::string_view json);

}  // namespace dunlin::assembly
