// A Content-Type, a policy in JSON, a browser's form: a line feed after each of the first two.
// Wherever the form is cut, the same comes of it; what the policy lets pass has a condition.
#include "actors/s3_gateway/form_policy.hpp"
#include "actors/s3_gateway/sigv4.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/fuzz/targets.hpp"

namespace dunlin::fuzz {

namespace {

struct whole_form {
  s3::form_fields fields;
  std::string file;

  std::string text() const {
    auto all = file;
    for (const auto& [name, value] : fields.all)
      all += "\n" + name + "=" + value;
    return all;
  }
};

/// None: refused, or cut short.
std::optional<whole_form> decode_form(std::string_view type, std::string_view body,
                                      std::size_t piece) try {
  s3::form_decoder decoder(type);
  std::optional<s3::form_fields> fields;
  std::string file;
  for (std::size_t at = 0; at < body.size(); at += piece) {
    decoder.feed(body.substr(at, piece));
    if (!fields) fields = decoder.take_fields();
    if (!fields) continue;
    for (auto more = decoder.take_file(piece); more; more = decoder.take_file(piece)) {
      if (more->empty()) return whole_form{std::move(*fields), std::move(file)};
      file += *more;
    }
  }
  return std::nullopt;
} catch (const s3::failure& why) {
  DUNLIN_ASSERT(why.status == 400 || why.status == 412);
  return std::nullopt;
}

bool passes_policy(s3::form_fields fields, std::string_view policy) try {
  std::erase_if(fields.all, [](const s3::parameter& one) { return one.name == "policy"; });
  fields.all.push_back({"policy", crypto::base64(policy)});
  s3::judge_form(fields, "bucket", s3::test::test_time_ms);
  const bool has_key = fields.find("key") != nullptr;
  const bool has_escapes = policy.find('\\') != std::string_view::npos;
  DUNLIN_ASSERT(!has_key || has_escapes || s3::lower(policy).find("key") != std::string::npos);
  s3::form_signature_of(s3::read_form_claim(fields, "us-east-1"), "secret");
  return true;
} catch (const s3::failure& why) {
  DUNLIN_ASSERT(why.status == 400 || why.status == 403);
  return false;
}

}  // namespace

bool fuzz_form(std::string_view input) {
  const auto type = take_until(input, "\n");
  const auto policy = take_until(input, "\n");
  const auto whole = decode_form(type, input, input.size());
  const auto cut = decode_form(type, input, piece_size(input));
  DUNLIN_ASSERT(whole.has_value() == cut.has_value());
  if (!whole) return false;
  DUNLIN_ASSERT(whole->text() == cut->text());
  return passes_policy(whole->fields, policy);
}

}  // namespace dunlin::fuzz
