// Paths and tags.
#include "actors/management/actions.hpp"
#include "actors/management/answer.hpp"
#include "actors/s3_gateway/tags.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace dunlin::iam {

static constexpr int iam_tags_max = 50;

void retag(const call& at, v1::Particulars& of) {
  std::map<std::string, v1::Header> tags;
  const auto given = tags_given(at);
  for (const auto* list : {&of.tags(), &given})
    for (const auto& tag : *list)
      tags[s3::lower(tag.name())] = tag;
  for (const auto& key : members(at, "TagKeys"))
    tags.erase(s3::lower(key));
  if (tags.size() > iam_tags_max) throw error("LimitExceeded", "There may be 50 tags at most.");
  of.clear_tags();
  for (auto& [key, tag] : tags)
    *of.add_tags() = std::move(tag);
  s3::check_tags(*of.mutable_tags(), iam_tags_max);
}

std::optional<v1::Particulars> new_particulars(const call& at) {
  v1::Particulars given;
  given.set_path(new_path(at));
  retag(at, given);
  if (given.path().empty() && given.tags().empty()) return {};
  return given;
}

task<void> change_particulars(call& at, v1::QueryReply holder, v1::Particulars wanted,
                              bool new_trust) {
  v1::Command command;
  auto& body = *command.mutable_change_user();
  body.set_name(holder.user().name());
  body.set_if_tick(holder.user().tick());
  *body.mutable_particulars() = std::move(wanted);
  body.set_new_trust(new_trust);
  auto items = keys_of(holder);
  auto what = "change " + spoken(holder.user().name());
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

task<void> change_tags(call& at) {
  if (at.find("PolicyArn")) {
    const auto policy = co_await policy_to_change(at);
    auto wanted = unchanged(policy);
    retag(at, *wanted.mutable_particulars());
    co_await change_policy(at, std::move(wanted));
    co_return;
  }
  auto name = user_name(at);
  auto found = co_await user_to_change(at, std::move(name));
  auto wanted = found.user().particulars();
  retag(at, wanted);
  co_await change_particulars(at, std::move(found), std::move(wanted), false);
}

task<void> list_tags(call& at) {
  v1::Particulars of;
  if (at.find("PolicyArn")) {
    const auto policy = co_await managed_policy(at);
    of = policy.particulars();
  } else {
    auto name = user_name(at);
    const auto found = co_await get_user(at, std::move(name));
    of = found.user().particulars();
  }
  write_tag_page(at, of);
}

void write_tag_page(call& at, const v1::Particulars& of) {
  std::vector<std::string> keys;
  for (const auto& tag : of.tags())
    keys.push_back(tag.name());
  write_names(at, keys, "Tags", [&](const std::string& key) {
    write_tag(at.xml, of.tags(static_cast<int>(std::ranges::find(keys, key) - keys.begin())));
  });
}

}  // namespace dunlin::iam
