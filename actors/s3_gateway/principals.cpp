#include "actors/s3_gateway/principals.hpp"

#include "actors/s3_gateway/regions.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin::s3 {

static constexpr std::size_t principals_max = 50;  // of one policy: each is looked up

task<std::string> unknown_principal(context& c, const policy::document& in) {
  const auto users = policy::users_named(in);
  if (users.size() > principals_max)
    co_return fmt::format("The policy names more than {} users: use a group's policies.",
                          principals_max);
  if (!users.empty()) co_await ask_home(c);
  for (const auto& name : users) {
    v1::PartitionQuery query;
    query.mutable_get_user()->set_name(name);
    auto route = to_root();
    const auto reply = co_await ask(c, std::move(route), std::move(query));
    if (reply.status() == v1::CommandReply::NO_SUCH_KEY)
      co_return fmt::format("Invalid principal in policy: there is no {} \"{}\".",
                            policy::word_of(policy::kind_of(name)), policy::plain_name(name));
    expect_ok(reply.status());
  }
  co_return std::string();
}

}  // namespace dunlin::s3
