#include "actors/inspector/rights.hpp"

#include "actors/inspector/bytes_fields.hpp"
#include "messages/scratch.hpp"
#include "messages/v1.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>

#include <fstream>
#include <set>

namespace {

using namespace dunlin;
using google::protobuf::Descriptor;
using inspection::right;

right right_to_send(const std::string& message, const std::string& payload = {}) {
  v1::Inspect wish;
  wish.mutable_ask()->set_message(message);
  wish.mutable_ask()->set_payload(payload);
  return inspection::needed_for(wish);
}

std::vector<const Descriptor*> all_messages() {
  std::vector<const Descriptor*> all;
  for (const std::string name : {"balance", "cache", "common", "inspect", "link", "node",
                                 "partition", "raft", "storage", "stored"}) {
    const auto* file =
        v1::Inspect::descriptor()->file()->pool()->FindFileByName("dunlin/v1/" + name + ".proto");
    for (int i = 0; file && i < file->message_type_count(); ++i)
      all.push_back(file->message_type(i));
  }
  return all;
}

int count_classified(const Descriptor& type) {
  auto count = 0;
  for (int i = 0; i < type.nested_type_count(); ++i)
    count += count_classified(*type.nested_type(i));
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    if (field.type() != field.TYPE_BYTES) continue;
    EXPECT_NE(inspection::class_of(field), inspection::field_class::unclassified)
        << "add " << field.full_name() << " to a list in actors/inspector/bytes_fields.cpp";
    ++count;
  }
  return count;
}

// It reads what protoc made of all sources, so that it also sees files that this binary does not
// link.
TEST(InspectionRights, ClassifyEveryBytesField) {
  std::ifstream descriptors{DUNLIN_DESCRIPTORS, std::ios::binary};
  google::protobuf::FileDescriptorSet all;
  ASSERT_TRUE(all.ParseFromIstream(&descriptors));
  google::protobuf::DescriptorPool pool;
  auto count = 0;
  for (const auto& one : all.file()) {
    const auto* file = pool.BuildFile(one);
    ASSERT_NE(file, nullptr) << one.name();
    for (int i = 0; i < file->message_type_count(); ++i)
      count += count_classified(*file->message_type(i));
  }
  EXPECT_GT(count, 100);
}

TEST(InspectionRights, KeepRawRowsFromReaders) {
  std::vector<v1::RoutedQuery> all(3);
  all[0].mutable_query()->mutable_read_range();
  all[1].mutable_query()->mutable_read_moment();
  all[2].mutable_query()->mutable_get_body();
  for (const auto& one : all) {
    EXPECT_EQ(right_to_send("RoutedQuery", one.SerializeAsString()), right::change);
    EXPECT_EQ(right_to_send("PartitionQuery", one.query().SerializeAsString()), right::change);
  }
  v1::QueryReply reply;
  reply.mutable_range_page()->add_rows()->set_body("private");
  reply.mutable_range_page()->add_rows()->set_value("private");
  inspection::hide_secrets(reply);
  EXPECT_THAT(reply.DebugString(), testing::Not(testing::HasSubstr("private")));
}

TEST(InspectionRights, CallNothingSafeButQuestions) {
  ASSERT_GT(all_messages().size(), 100u);
  for (const auto* type : all_messages()) {
    const auto& name = type->name();
    const auto asks =
        name.starts_with("Get") || name.starts_with("List") || name.ends_with("Query");
    EXPECT_TRUE(asks || right_to_send(name) == right::unsafe) << name;
  }
  EXPECT_EQ(right_to_send("GetSomethingNew"), right::unsafe);
  EXPECT_EQ(right_to_send("GetReplicaStatus"), right::read);
}

TEST(InspectionRights, LetCommandsPassThatOnlyWriteScratchValues) {
  v1::RoutedCommand plain;
  plain.mutable_route()->set_bucket_id(scratch::bucket_of("k"));
  auto& put = *plain.mutable_command()->mutable_put_object();
  put.set_bucket_id(scratch::bucket_of("k"));
  put.mutable_record()->set_etag("e");
  put.mutable_record()->add_user_metadata()->set_value("v");
  const auto right_of = [&](auto change) {
    auto changed = plain;
    change(changed, *changed.mutable_command());
    return right_to_send("RoutedCommand", changed.SerializeAsString());
  };
  const std::string real_bucket(16, 'b');
  EXPECT_EQ(right_of([](auto&, auto&) {}), right::change);
  EXPECT_EQ(right_of([&](auto&, auto& it) { it.mutable_put_object()->set_bucket_id(real_bucket); }),
            right::unsafe);
  EXPECT_EQ(
      right_of([&](auto&, auto& it) { it.mutable_delete_objects()->set_bucket_id(real_bucket); }),
      right::unsafe);
  // Overwriting it would free the pages of somebody's object.
  EXPECT_EQ(right_of([](auto&, auto& it) {
              it.mutable_put_object()->mutable_record()->mutable_layout()->add_runs();
            }),
            right::unsafe);
  EXPECT_EQ(right_of([](auto&, auto& it) { it.mutable_delete_user(); }), right::unsafe);
  EXPECT_EQ(right_of([](auto& it, auto&) { it.mutable_route()->set_partition(0); }), right::unsafe);
}

TEST(InspectionRights, HideKeysAndRawRowsHoweverDeep) {
  v1::QueryReply reply;
  reply.add_access_keys()->set_secret("TOPSECRET");
  reply.mutable_object()->mutable_encryption()->set_wrapped_key("TOPSECRET");
  reply.mutable_object()->set_etag("shown");
  v1::NodeStatus status;
  status.add_replicas()->add_digests()->add_rows()->set_value("TOPSECRET");
  inspection::hide_secrets(reply);
  inspection::hide_secrets(status);
  EXPECT_THAT(
      reply.DebugString() + status.DebugString(),
      testing::AllOf(testing::Not(testing::HasSubstr("TOPSECRET")), testing::HasSubstr("shown")));
}

}  // namespace
