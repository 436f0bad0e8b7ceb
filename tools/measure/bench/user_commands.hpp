/// The commands that fill the root partition for `tools/bench directory`. The user N has the access
/// key KEYN with the secret secretN, and may use the bucket bucket-N.
#pragma once

#include "messages/account.hpp"
#include "messages/dunlin/v1/stored.pb.h"

#include <fmt/format.h>

#include <vector>

namespace dunlin::bench {

inline constexpr std::uint64_t commands_per_user = 4;

/// The commands must be applied in the order of their numbers.
inline v1::Command user_command(std::uint64_t number, const std::vector<std::string>& tenants) {
  const auto n = number / commands_per_user;
  const auto& account = tenants[n % tenants.size()];
  const auto user = accounts::qualified(account, fmt::format("u{}", n));
  const auto bucket = fmt::format("bucket-{}", n);
  v1::Command made;
  switch (number % commands_per_user) {
    case 0: made.mutable_create_user()->set_name(user); break;
    case 1:
      made.mutable_put_policy()->set_user(user);
      made.mutable_put_policy()->set_name("own");
      made.mutable_put_policy()->set_document(
          R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*",)"
          R"("Resource":"arn:aws:s3:::)" +
          bucket + R"("}]})");
      break;
    case 2:
      made.mutable_create_access_key()->set_user(user);
      made.mutable_create_access_key()->set_access_key(fmt::format("KEY{}", n));
      made.mutable_create_access_key()->set_secret(fmt::format("secret{}", n));
      break;
    default:
      made.mutable_create_bucket()->set_name(bucket);
      made.mutable_create_bucket()->set_id(fmt::format("{:016}", n));
      made.mutable_create_bucket()->set_owner(accounts::root_of(account));
  }
  return made;
}

}  // namespace dunlin::bench
