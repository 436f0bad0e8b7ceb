// The two public headers as another program uses them: real threads, sockets and disks.
#include "apps/embedded/include/dunlin/client.hpp"
#include "apps/embedded/include/dunlin/cluster.hpp"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>

using namespace std::string_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

namespace {

dunlin::client client_of(const dunlin::cluster& cluster, int node = 0) {
  return {cluster.endpoint(node), cluster.access_key(), cluster.secret_key()};
}

std::uint16_t port_of(const dunlin::cluster& cluster) {
  const auto endpoint = cluster.endpoint(0);
  return static_cast<std::uint16_t>(std::stoi(endpoint.substr(endpoint.rfind(':') + 1)));
}

/// Asks in the same way as `free_ports` of tests/support/cluster.py.
bool is_claimed(std::uint16_t port) {
  const auto name = "\0dunlin-test-port-"s + std::to_string(port);
  sockaddr_un where{AF_UNIX, {}};
  name.copy(where.sun_path, name.size());
  const auto socket = ::socket(AF_UNIX, SOCK_STREAM, 0);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const bool taken = ::bind(socket, reinterpret_cast<const sockaddr*>(&where), size) != 0;
  ::close(socket);
  return taken;
}

TEST(Embedded, OtherClustersLeaveItsPortsAloneUntilItEnds) {
  std::uint16_t port = 0;
  {
    dunlin::cluster cluster{{.nodes = 1}};
    port = port_of(cluster);
    cluster.stop(0);
    EXPECT_TRUE(is_claimed(port));
  }
  EXPECT_FALSE(is_claimed(port));
}

TEST(Embedded, ANodeThatDoesNotStartSaysWhy) {
  dunlin::cluster cluster{{.nodes = 1}};
  cluster.stop(0);
  const sockaddr_in where{AF_INET, htons(port_of(cluster)), {htonl(INADDR_LOOPBACK)}, {}};
  const auto socket = ::socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  ASSERT_EQ(::bind(socket, reinterpret_cast<const sockaddr*>(&where), sizeof where), 0);
  ASSERT_EQ(::listen(socket, 1), 0);
  const auto address = "127.0.0.1:" + std::to_string(port_of(cluster));
  EXPECT_THAT([&] { cluster.start(0); }, ThrowsMessage<std::runtime_error>(HasSubstr(address)));
  ::close(socket);
}

TEST(Embedded, NoNameTurnsACallAboutAnObjectIntoOneAboutItsBucket) {
  const dunlin::cluster cluster{{.nodes = 1}};
  auto client = client_of(cluster);
  client.create_bucket("kept");
  EXPECT_THROW(client.get("kept", ""), std::invalid_argument);
  EXPECT_THROW(client.put("other", "", ""), std::invalid_argument);
  EXPECT_THROW(client.keys(""), std::invalid_argument);
  EXPECT_THROW(client.remove("kept\0"s, "key"), dunlin::refused);
  EXPECT_THROW(client.remove("kept", ""), std::invalid_argument);
  EXPECT_THROW(client.remove("", "kept"), std::invalid_argument);
  EXPECT_THAT(client.buckets(), ElementsAre("kept"));
}

TEST(Embedded, KeysStayText) {
  const dunlin::cluster cluster{{.nodes = 1}};
  auto client = client_of(cluster);
  client.create_bucket("odd");
  const std::vector<std::string> keys{" ", "../up", "/", "<&>", "a b+c%20", "a?acl#b", "größe"};
  for (const auto& key : keys)
    client.put("odd", key, key);
  EXPECT_EQ(client.keys("odd"), keys);
  EXPECT_THAT(client.keys("odd", "a b+"), ElementsAre("a b+c%20"));
  for (const auto& key : keys)
    EXPECT_EQ(client.get("odd", key), key);
}

TEST(Embedded, NodesThatWereAllStoppedStartOneAfterTheOther) {
  dunlin::cluster cluster;
  client_of(cluster).create_bucket("kept");
  client_of(cluster).put("kept", "tern", "a bird");
  for (const auto node : {0, 1, 2})
    cluster.stop(node);
  cluster.start(2);
  cluster.start(0);
  EXPECT_EQ(client_of(cluster, 2).get("kept", "tern"), "a bird");
}

TEST(Embedded, TheProxyOfTheEnvironmentIsNotAskedForThisMachine) {
  ::unsetenv("no_proxy");
  ::unsetenv("NO_PROXY");
  ::setenv("http_proxy", "unusable://", 1);
  const dunlin::cluster cluster{{.nodes = 1}};
  EXPECT_TRUE(client_of(cluster).buckets().empty());
}

}  // namespace
