#include "actors/s3_gateway/form_policy.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/operations.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/policy/iso_time.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <set>

namespace dunlin::s3 {

namespace {

namespace json = boost::json;

failure no_policy(const std::string& why) {
  return error("InvalidPolicyDocument", "Invalid Policy: " + why);
}

failure against_policy(const std::string& why) {
  return error("AccessDenied", "Invalid according to Policy: " + why);
}

std::string text_of(const json::value& in) {
  if (in.is_string()) return std::string(in.get_string());
  if (in.is_int64() || in.is_uint64()) return json::serialize(in);
  throw no_policy("a condition holds strings and whole numbers only.");
}

json::object read_policy(std::string text) {
  // Some write base64 in lines.
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  const auto bytes = crypto::from_base64(text);
  json::parse_options options;
  options.allow_trailing_commas = true;  // as S3's own examples have them
  options.max_depth = 4;
  json::error_code failed;
  auto read = json::parse(bytes ? *bytes : std::string(), failed, {}, options);
  if (failed || !read.is_object()) throw no_policy("it is no JSON object in base64.");
  return std::move(read.get_object());
}

class form_judge {
public:
  form_judge(const form_fields& form, std::string_view bucket) : form_(form), bucket_(bucket) {}

  void take(const json::value& condition) {
    if (const auto* pair = condition.if_object(); pair && pair->size() == 1)
      return compare(condition, std::string(pair->begin()->key()), pair->begin()->value(), false);
    const auto* words = condition.if_array();
    if (!words || words->size() != 3) throw no_policy("a condition is one pair, or three words.");
    const auto verb = lower(text_of(words->at(0)));
    if (verb == "content-length-range") return narrow(words->at(1), words->at(2));
    const auto field = text_of(words->at(1));
    if ((verb != "eq" && verb != "starts-with") || !field.starts_with('$'))
      throw no_policy("a condition is eq or starts-with on a $field, or content-length-range.");
    compare(condition, field.substr(1), words->at(2), verb != "eq");
  }

  length_range finish() const {
    static const names free = {"policy", "x-amz-signature", "signature", "awsaccesskeyid"};
    if (!covered_.contains("bucket")) throw against_policy("Extra input fields: bucket");
    for (const auto& [name, value] : form_.all)
      if (!covered_.contains(name) && !contains(free, name) && !name.starts_with("x-ignore-"))
        throw against_policy("Extra input fields: " + name);
    return range_;
  }

private:
  void compare(const json::value& condition, const std::string& field, const json::value& with,
               bool by_start) {
    const auto name = lower(field), wanted = text_of(with);
    const auto given = name == "bucket" ? std::string(bucket_) : form_.value(name);
    // A browser takes the last of "image/png, text/html".
    auto each = by_start && name == "content-type" ? items_of(given) : std::vector<std::string>();
    if (each.empty()) each.push_back(given);
    for (const auto& one : each)
      if (by_start ? !one.starts_with(wanted) : one != wanted)
        throw against_policy("Policy Condition failed: " + json::serialize(condition));
    covered_.insert(name);
  }

  void narrow(const json::value& from, const json::value& to) {
    const auto least = parse_number(text_of(from), UINT64_MAX);
    const auto most = parse_number(text_of(to), UINT64_MAX);
    if (!least || !most) throw no_policy("content-length-range takes two numbers of bytes.");
    range_ = {std::max(range_.least, *least), std::min(range_.most, *most)};
  }

  const form_fields& form_;
  std::string_view bucket_;
  std::set<std::string> covered_;
  length_range range_;
};

}  // namespace

length_range judge_form(const form_fields& form, std::string_view bucket, std::int64_t now_ms) {
  const auto document = read_policy(form.value("policy"));
  const auto* expiration = document.if_contains("expiration");
  const auto* conditions = document.if_contains("conditions");
  if (!expiration || !expiration->is_string() || !conditions || !conditions->is_array() ||
      document.size() != 2)
    throw no_policy("it has an expiration, a list of conditions, and nothing else.");
  const auto end_ms = policy::parse_iso_time(text_of(*expiration));
  if (!end_ms) throw no_policy("write the expiration as 2030-01-31T00:00:00Z.");
  if (now_ms >= *end_ms) throw against_policy("Policy expired.");
  form_judge judge(form, bucket);
  for (const auto& condition : conditions->get_array())
    judge.take(condition);
  return judge.finish();
}

}  // namespace dunlin::s3
