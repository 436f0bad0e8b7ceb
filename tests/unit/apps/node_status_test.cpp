#include "apps/assembly/proto_json.hpp"
#include "messages/admin_api/admin_api.pb.h"

#include <gtest/gtest.h>

using namespace dunlin;

TEST(NodeStatus, KeepsItsDocumentedJson) {
  const std::string text =
      R"({"name":"n1","pid":4711,"version":"22.0.0","roles":["database"],"state":"ready",)"
      R"("s3":"http://127.0.0.1:7110","balancer":null,"incarnation":18446744073709551615,)"
      R"("uptime_s":6,"peers":[{"node":"n2","connected":true,"error":"","idle":false,)"
      R"("bulk_unreachable":false}],)"
      R"("partitions":[{"id":0,"role":"follower","leader":null,"term":1,"commit":9,"applied":9,)"
      R"("known_commit":9,"learner":false,"release":22,"members":["n1"],"first_hash":"",)"
      R"("last_hash":"","resting":true,"founding":"3b944338b623ccc5","backup_age_s":0}],)"
      R"("storage":{"bytes":0,"free_bytes":1099511627776,"pages":3},"disks":[{"folder":"/a",)"
      R"("class":"ssd","state":"serving","pages":3,"bytes":0,"room":7,"capacity":0}],"warnings":[],)"
      R"("troubles":["late"],"trouble_kinds":["job"],"bundle":"c5","certificate_ends":"2056-12-28",)"
      R"("doubts":[],"roster":{"epoch":0,"holders":["n1"],"removed":[],"partitions":[],)"
      R"("spares":[],"sets":[{"class":"base","nodes":["n1"],"needed":1,"quorum":1,"count":64,)"
      R"("coded":false}],"drained":[]},"sealing_keys":["2b4843f41939c7f4"],"disk_troubles":[]})";
  const auto read = assembly::from_json<admin_api::NodeStatus>(text).value();
  EXPECT_EQ(read.storage().at("free_bytes"), 1ULL << 40U);
  EXPECT_EQ(read.roster().sets(0).storage_class(), "base");
  EXPECT_EQ(assembly::to_json(read), text);
}

TEST(NodeStatus, TellsANodeWithoutKeysFromOneThatNeedsNone) {
  admin_api::NodeStatus status;
  EXPECT_TRUE(assembly::to_object(status).at("sealing_keys").is_null());
  status.mutable_sealing_keys();
  EXPECT_EQ(assembly::to_object(status).at("sealing_keys"), boost::json::array());
  EXPECT_TRUE(
      assembly::from_json<admin_api::NodeStatus>(assembly::to_json(status))->has_sealing_keys());
}

TEST(NodeStatus, RefusesWhatIsNoStatus) {
  for (const auto* text : {"", "[]", "null", "{", R"({"name":7})", R"({"storage":{"full":true}})",
                           R"({"partitions":[{"term":-3}]})"})
    EXPECT_EQ(assembly::from_json<admin_api::NodeStatus>(text).error(), ec::bad_message) << text;
}

TEST(NodeStatus, PassesOverWhatItDoesNotKnow) {
  EXPECT_TRUE(assembly::from_json<admin_api::NodeStatus>(R"({"future":{"a":1}})"));
  admin_api::NodeStatus read;
  assembly::read_object(assembly::parse_json(R"({"pid":"x","partitions":[7,{"term":-3,"id":1}]})"),
                        read);
  ASSERT_EQ(read.partitions_size(), 1);
  EXPECT_EQ(read.partitions(0).id(), 1U);
}
