// A text that all condition keys and the object's name have, a line feed, a policy in JSON. It is
// read or its mistake is named; without white space it means the same; a denial wins.
#include "runtime/policy/read_document.hpp"
#include "runtime/policy/vocabulary.hpp"
#include "tests/fuzz/targets.hpp"

namespace dunlin::fuzz {

static std::vector<policy::verdict> verdicts_of(const policy::document& read,
                                                const std::string& text) {
  const policy::facts known = [&](std::string_view key) {
    return key.size() % 5 == 0 ? std::vector<std::string>() : std::vector<std::string>{text};
  };
  const auto shared = std::make_shared<const policy::document>(read);
  std::vector<policy::verdict> all;
  for (const auto* who : {"", "alice"})
    for (const auto* action : {"s3:GetObject", "sts:AssumeRole"}) {
      const policy::question asked({who}, action, policy::object_arn("bucket", text), known);
      all.push_back(policy::judge(read, asked));
      DUNLIN_ASSERT(policy::may({.owner = true, .policies = {shared}}, asked) ==
                    (all.back() != policy::verdict::denied));
    }
  return all;
}

static bool try_reader(policy::reading (*reader)(std::string_view), std::string_view json,
                       const std::string& text) {
  const auto got = reader(json);
  DUNLIN_ASSERT(got.read.has_value() == got.mistake.empty());
  if (!got.read) return false;
  policy::never_matches(*got.read);
  policy::users_named(*got.read);
  DUNLIN_ASSERT(!policy::is_public(*got.read) || policy::allows_everybody(*got.read));
  const auto compact = reader(policy::within(0, std::string(json)));
  DUNLIN_ASSERT(compact.read && verdicts_of(*compact.read, text) == verdicts_of(*got.read, text));
  return true;
}

bool fuzz_policy(std::string_view input) {
  const std::string text(take_until(input, "\n"));
  const auto of_bucket = [](std::string_view json) {
    return policy::read_bucket_document(json, "bucket");
  };
  bool taken = false;
  for (const auto reader : {policy::read_user_document, policy::read_trust_document, +of_bucket})
    taken = try_reader(reader, input, text) || taken;
  return taken;
}

}  // namespace dunlin::fuzz
