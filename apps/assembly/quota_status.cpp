#include "apps/assembly/quota_status.hpp"

#include "apps/assembly/json_reader.hpp"

#include <algorithm>
#include <array>

namespace dunlin::assembly {

namespace json = boost::json;

static constexpr auto quota_actions = std::to_array<std::string_view>({"show", "set", "reset"});

static json::object with_limits(json::object to, const v1::Quota::Limits& limits) {
  to["bytes_max"] = limits.has_bytes() ? json::value(limits.bytes()) : json::value();
  to["objects_max"] = limits.has_objects() ? json::value(limits.objects()) : json::value();
  return to;
}

/// False: one is neither null nor a count.
static bool read_limits(const json_reader& from, v1::Quota::Limits& to) {
  boost::system::error_code bad_bytes, bad_objects;
  if (const auto* bytes = from.find("bytes_max"); bytes && !bytes->is_null())
    to.set_bytes(bytes->to_number<std::uint64_t>(bad_bytes));
  if (const auto* objects = from.find("objects_max"); objects && !objects->is_null())
    to.set_objects(objects->to_number<std::uint64_t>(bad_objects));
  return !bad_bytes && !bad_objects;
}

std::string to_json(const quota_wish& wish) {
  const std::string action{quota_actions.at(static_cast<std::size_t>(wish.action))};
  return json::serialize(with_limits({{"bucket", wish.bucket}, {"action", action}}, wish.limits));
}

std::string to_json(const quota_status& status) {
  json::object all{{"name", status.name}, {"bucket", status.bucket}, {"quota", nullptr}};
  if (const auto& quota = status.quota)
    all["quota"] = with_limits({{"bytes", quota->bytes()},
                                {"objects", quota->objects()},
                                {"counting", quota->has_uncounted()}},
                               quota->limits());
  return json::serialize(all);
}

result<quota_wish> parse_quota_wish(std::string_view text) {
  boost::system::error_code error;
  const auto value = json::parse(text, error);
  if (error || !value.is_object()) return ec::bad_message;
  // A misspelt limit would be no limit.
  for (const auto& member : value.get_object())
    if (const auto key = member.key();
        key != "bucket" && key != "action" && key != "bytes_max" && key != "objects_max")
      return ec::bad_message;
  const json_reader from{value};
  quota_wish wish;
  std::string action;
  from.read("bucket", wish.bucket);
  from.read("action", action);
  const auto* known = std::ranges::find(quota_actions, action);
  if (wish.bucket.empty() || known == quota_actions.end() || !read_limits(from, wish.limits))
    return ec::bad_message;
  wish.action = static_cast<quota_action>(known - quota_actions.begin());
  return wish;
}

result<quota_status> parse_quota_status(std::string_view text) {
  boost::system::error_code error;
  const auto value = json::parse(text, error);
  const json_reader from{value};
  quota_status status;
  from.read("name", status.name);
  from.read("bucket", status.bucket);
  const auto* given = from.find("quota");
  if (error || status.name.empty() || !given) return ec::bad_message;
  if (given->is_null()) return status;
  const json_reader quota{*given};
  std::uint64_t bytes = 0, objects = 0;
  bool counting = false;
  quota.read("bytes", bytes);
  quota.read("objects", objects);
  quota.read("counting", counting);
  auto& read = status.quota.emplace();
  read.set_bytes(bytes);
  read.set_objects(objects);
  if (counting) read.mutable_uncounted();
  if (!read_limits(quota, *read.mutable_limits())) return ec::bad_message;
  return status;
}

}  // namespace dunlin::assembly
