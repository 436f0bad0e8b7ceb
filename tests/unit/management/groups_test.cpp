// Groups, paths, tags and versions of policies: what tools that manage users ask for.
#include "tests/unit/management/management_fixture.hpp"

using namespace dunlin::iam::test;

namespace {

using texts = std::vector<std::string>;

class Groups : public Management {
protected:
  Groups() {
    EXPECT_EQ(root.put("/bucket").status, 200);
    EXPECT_EQ(root.put("/bucket/k", "v").status, 200);
    done("CreateGroup", {{"GroupName", "staff"}});
  }
  std::string done(const std::string& action, const parameters& with = {}) {
    const auto got = ask(action, with);
    EXPECT_EQ(got.status, 200) << action << got.body;
    return got.body;
  }

  const parameters member{{"GroupName", "staff"}, {"UserName", "alice"}};
  client alice = add("alice");
};

}  // namespace

TEST_F(Groups, AMemberMayWhatTheGroupMayUntilItLeaves) {
  done("AddUserToGroup", member);
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
  done("AttachGroupPolicy",
       {{"GroupName", "staff"}, {"PolicyArn", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"}});
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
  EXPECT_EQ(alice.put("/bucket/k", "w").status, 403);
  EXPECT_EQ(elements(done("GetGroup", {{"GroupName", "staff"}}), "UserName"), texts{"alice"});
  EXPECT_EQ(elements(done("ListGroupsForUser", {{"UserName", "alice"}}), "GroupName"),
            texts{"staff"});
  done("RemoveUserFromGroup", member);
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
}

TEST_F(Groups, WhatTheGroupDeniesNoOwnPolicyAllows) {
  done("PutUserPolicy",
       {{"UserName", "alice"}, {"PolicyName", "p"}, {"PolicyDocument", allow_all}});
  done(
      "PutGroupPolicy",
      {{"GroupName", "staff"},
       {"PolicyName", "p"},
       {"PolicyDocument", R"({"Statement":{"Effect":"Deny","Action":"s3:Get*","Resource":"*"}})"}});
  done("AddUserToGroup", member);
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
  EXPECT_EQ(alice.put("/bucket/k", "w").status, 200);
}

TEST_F(Groups, NeitherGoesWhileTheOtherNamesIt) {
  done("CreateUser", {{"UserName", "bob"}});
  done("AddUserToGroup", {{"GroupName", "staff"}, {"UserName", "bob"}});
  EXPECT_EQ(ask("DeleteGroup", {{"GroupName", "staff"}}).code(), "DeleteConflict");
  EXPECT_EQ(ask("DeleteUser", {{"UserName", "bob"}}).code(), "DeleteConflict");
  done("RemoveUserFromGroup", {{"GroupName", "staff"}, {"UserName", "bob"}});
  done("DeleteGroup", {{"GroupName", "staff"}});
  EXPECT_EQ(ask("AddUserToGroup", member).code(), "NoSuchEntity");
}

TEST_F(Groups, AGroupIsNoUserAndSignsNothing) {
  EXPECT_EQ(elements(done("ListUsers"), "UserName"), (texts{"alice", "root"}));
  EXPECT_EQ(elements(done("ListGroups"), "GroupName"), texts{"staff"});
  EXPECT_EQ(ask("CreateAccessKey", {{"UserName", "~group:staff"}}).code(), "ValidationError");
  dunlin::v1::PartitionQuery query;
  query.mutable_get_user()->set_name("~group:staff");
  const auto key = world.ask(dunlin::s3::to_root(), query).access_keys(0);
  EXPECT_EQ(client(world, key.access_key(), key.secret()).get("/").code(), "InvalidAccessKeyId");
}

// In the order of Terraform's aws_iam_user, which reads back all that it has written.
TEST_F(Groups, AUserWithPathAndTagsIsMadeReadChangedAndDestroyed) {
  const parameters bob{{"UserName", "bob"}};
  done("CreateUser", {{"UserName", "bob"},
                      {"Path", "/ops/"},
                      {"Tags.member.1.Key", "team"},
                      {"Tags.member.1.Value", "red"}});
  const auto read = done("GetUser", bob);
  EXPECT_EQ(element(read, "Arn"), "arn:aws:iam::000000000000:user/ops/bob");
  EXPECT_EQ(element(read, "Value"), "red");
  EXPECT_EQ(elements(done("ListUsers", {{"PathPrefix", "/ops"}}), "UserName"), texts{"bob"});
  done("TagUser", {{"UserName", "bob"}, {"Tags.member.1.Key", "a"}, {"Tags.member.1.Value", ""}});
  done("UntagUser", {{"UserName", "bob"}, {"TagKeys.member.1", "team"}});
  EXPECT_EQ(elements(done("ListUserTags", bob), "Key"), texts{"a"});
  for (const auto* list : {"ListGroupsForUser", "ListAccessKeys", "ListSSHPublicKeys",
                           "ListMFADevices", "ListSigningCertificates", "ListUserPolicies"})
    EXPECT_EQ(elements(done(list, bob), "member"), texts{}) << list;
  EXPECT_EQ(ask("DeleteLoginProfile", bob).code(), "NoSuchEntity");
  done("DeleteUser", bob);
  EXPECT_EQ(ask("GetUser", bob).code(), "NoSuchEntity");
}

TEST_F(Groups, APolicyHasFiveVersionsOfWhichOneCounts) {
  const auto name = element(
      done("CreatePolicy", {{"PolicyName", "p"}, {"PolicyDocument", allow("s3:GetObject")}}),
      "Arn");
  done("AttachUserPolicy", {{"UserName", "alice"}, {"PolicyArn", name}});
  const parameters another{{"PolicyArn", name}, {"PolicyDocument", allow("s3:PutObject")}};
  for (int i = 2; i <= 5; ++i)
    EXPECT_EQ(element(done("CreatePolicyVersion", another), "VersionId"), "v" + std::to_string(i));
  EXPECT_EQ(ask("CreatePolicyVersion", another).code(), "LimitExceeded");
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
  const parameters fifth{{"PolicyArn", name}, {"VersionId", "v5"}};
  done("SetDefaultPolicyVersion", fifth);
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
  EXPECT_EQ(ask("DeletePolicyVersion", fifth).code(), "DeleteConflict");
  done("SetDefaultPolicyVersion", {{"PolicyArn", name}, {"VersionId", "v1"}});
  done("DeletePolicyVersion", fifth);
  EXPECT_EQ(element(done("CreatePolicyVersion", another), "VersionId"), "v6");
}
