#include "actors/s3_gateway/reach.hpp"

#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/files/snapshot_keys.hpp"

namespace dunlin::s3 {

/// Each example costs one decision for each action.
static constexpr std::size_t reach_examples_max = 64;

reach::reach(const context& c, policy::grounds on) : c_(c), on_(std::move(on)) {
  for (const auto* all : {on_.limits ? &*on_.limits : nullptr, &on_.policies, &on_.foreign})
    for (std::size_t index = 0; all && index < all->size(); ++index)
      add_examples(*(*all)[index]);
}

reach::example reach::example_of(const std::vector<policy::pattern_piece>& pattern, bool of_key) {
  example made;
  auto has_begun = !of_key;
  for (const auto& piece : pattern)
    for (const char letter : piece.text) {
      const auto is_wildcard = !piece.literal && (letter == '*' || letter == '?');
      if (!has_begun)
        has_begun = letter == '/';
      else if (is_wildcard)
        made.rest += 'x';
      else
        (made.rest.empty() ? made.fixed : made.rest) += letter;
    }
  return made;
}

void reach::add_examples(const policy::document& from) {
  const further_facts none;
  for (const auto& statement : from.statements)
    for (const auto& resource : statement.resources) {
      const auto arn = policy::split_arn(resource.text());
      if (!statement.allows || !arn) continue;
      const auto pattern = policy::varying_text(arn->resource).fill(facts_of(c_, none));
      if (!pattern) continue;
      const auto whole = example_of(*pattern, false);
      if (resources_.size() < reach_examples_max) resources_.insert(whole);
      const auto bucket = c_.bucket.name() + '/';
      const auto is_of_bucket = whole.fixed.starts_with(bucket) || bucket.starts_with(whole.fixed);
      if (is_of_bucket && keys_.size() < reach_examples_max)
        keys_.insert(example_of(*pattern, true));
    }
}

bool reach::may(const permission& wanted) const {
  const auto in_snapshot = judge_snapshot(c_, on_, wanted);
  return in_snapshot ? *in_snapshot : policies_allow(c_, on_, wanted);
}

std::vector<std::string> reach::names_for(std::string_view action, const std::string& head,
                                          const std::string& kind) const {
  std::vector<std::string> all(1, "x");
  for (const auto& one : resources_)
    if (const auto whole = one.fixed + one.rest; whole.starts_with(kind))
      all.push_back(whole.substr(kind.size()));
  std::erase_if(all, [&](const std::string& name) { return !may({action, head + kind + name}); });
  return all;
}

bool reach::may_in(std::string_view action, const std::string& folder) const {
  const auto may_on = [&](const std::string& key) {
    return key.size() > folder.size() && key.starts_with(folder) &&
           key.find('/', folder.size()) == std::string::npos &&
           may({action, policy::object_arn(c_.bucket.name(), key)});
  };
  const auto top = snapshot_top_of(c_, folder);
  return may_on(folder + 'x') || std::ranges::any_of(keys_, [&](const example& one) {
           const auto fixed = top + one.fixed;
           return may_on((folder.starts_with(fixed) ? folder : fixed) + one.rest);
         });
}

bool reach::may_list(const std::string& folder) const {
  return may({"s3:ListBucket",
              policy::bucket_arn(c_.bucket.name()),
              {{"s3:prefix", folder}, {"s3:delimiter", "/"}}});
}

bool reach::may_use(const std::string& folder) const {
  return may_list(folder) || may_in("s3:GetObject", folder) || may_in("s3:PutObject", folder);
}

std::vector<std::string> reach::folders(const std::string& top) const {
  std::set<std::string> named;
  for (const auto& one : keys_)
    if (const auto slash = one.fixed.rfind('/'); slash != std::string::npos)
      named.insert(top + one.fixed.substr(0, slash + 1));
  std::erase_if(named, [this](const std::string& folder) { return !may_use(folder); });
  return {named.begin(), named.end()};
}

bool reach::has_access() const { return may_use("") || !folders().empty(); }

bool reach::depends_on_objects() const {
  const auto asks_tags = [](const policy::document_ptr& one) { return one->asks_object_tags; };
  return acls_of(c_.bucket) || std::ranges::any_of(on_.policies, asks_tags) ||
         std::ranges::any_of(on_.foreign, asks_tags);
}

context about_bucket(const context& c, const v1::BucketRecord& bucket) {
  auto made = c;
  made.what = &operation_named("HeadBucket");
  made.where = {};
  made.where.bucket = bucket.name();
  made.bucket = bucket;
  return made;
}

task<bool> can_reach(const context& c, const v1::BucketRecord& bucket) {
  auto there = about_bucket(c, bucket);
  auto known = co_await gather(there, false);
  co_return reach(there, std::move(known.grounds)).has_access();
}

}  // namespace dunlin::s3
