#include "actors/management/aws_policies.hpp"

#include "runtime/policy/arn.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace dunlin::iam {

static v1::PolicyRecord allowing(std::string_view name, std::string_view actions) {
  v1::PolicyRecord made;
  made.set_name(std::string(policy::of_aws).append(name));
  made.set_version(1);
  made.set_document(fmt::format(
      R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Action":[{}],"Resource":"*"}}]}})",
      actions));
  return made;
}

std::span<const v1::PolicyRecord> aws_policies() {
  static const std::vector all{
      allowing("AdministratorAccess", R"("*")"),
      allowing("AmazonS3FullAccess", R"("s3:*")"),
      allowing("AmazonS3ReadOnlyAccess", R"("s3:Get*","s3:List*")"),
      allowing("IAMFullAccess", R"("iam:*")"),
      allowing("IAMReadOnlyAccess", R"("iam:Get*","iam:List*")"),
      allowing("PowerUserAccess", R"("s3:*","sts:*","iam:ListRoles")"),
      allowing("ReadOnlyAccess", R"("s3:Get*","s3:List*","iam:Get*","iam:List*")"),
  };
  return all;
}

const v1::PolicyRecord* aws_policy(std::string_view stored) {
  const auto all = aws_policies();
  const auto found = std::ranges::find_if(
      all, [&](const auto& one) { return one.name() == accounts::local_name(stored); });
  return found == all.end() ? nullptr : &*found;
}

}  // namespace dunlin::iam
