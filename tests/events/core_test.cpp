// The pure parts: the pacing of deliveries, the address guard, and the keys of the topology.
#include "actors/events/delivery_core.hpp"
#include "runtime/outlets/guard.hpp"
#include "tests/events/fixture.hpp"

namespace dunlin::testkit {

using events::delivery_core;

TEST(DeliveryCore, ADeadTargetIsProbedRarelyAndGetsAllOnceItIsBack) {
  delivery_core core;
  for (int key = 0; key < 200; ++key)
    core.add(std::to_string(key), key);
  int attempts = 0;
  delivery_core::time now{};
  for (; now < 10min; now = core.next_wake(now).value())
    for (; const auto at = core.next(now); ++attempts)
      core.on_failed(now, *at, false);
  EXPECT_LT(attempts, 30);
  core.on_taken(core.next(now).value());
  for (std::size_t sent = 0; sent < delivery_core::in_flight_max; ++sent)
    EXPECT_TRUE(core.next(now));
  EXPECT_FALSE(core.next(now));
}

TEST(DeliveryCore, AnEventThatAlwaysFailsDelaysOnlyItsKey) {
  delivery_core core;
  core.add("1", 7);
  core.add("2", 7);
  delivery_core::time now{};
  for (int attempt = 0; attempt < 20; ++attempt) {
    now = core.next_wake(now).value_or(now);
    ASSERT_EQ(core.next(now), "1");
    core.on_failed(now, "1", false);
  }
  core.add("3", 8);
  EXPECT_EQ(core.next(now), "3");
}

TEST(DeliveryCore, ARewindNeitherRepeatsNorOvertakesAnEventInFlight) {
  delivery_core core;
  core.add("1", 7);
  core.next({});
  core.rewind();
  core.add("1", 7);
  core.add("2", 7);
  EXPECT_FALSE(core.next({}));
  core.on_failed({}, "1", false);
  EXPECT_EQ(core.next(1s), "1");
}

// These calls compare texts. Nothing is resolved or dialled.
TEST(AddressGuard, RefusesLinkLocalAddressesAndTheListenersOfTheCluster) {
  const std::vector<topology::endpoint> own{{"192.0.2.1", 7000}, {"0.0.0.0", 7001}};
  for (const auto* host :
       {"169.254.7.7", "::ffff:169.254.7.7", "fe80::1", "fe80::1%eth0", "0.0.0.0", "::", ""})
    EXPECT_THAT(outlets::objection({host, 80}, own, false), HasSubstr("link-local")) << host;
  for (const auto& at : std::vector<topology::endpoint>{
           {"192.0.2.1", 7000}, {"::ffff:192.0.2.1", 7000}, {"127.0.0.9", 7001}})
    EXPECT_THAT(outlets::objection(at, own, false), HasSubstr("listener")) << at.text();
  EXPECT_EQ(outlets::objection({"192.0.2.2", 7000}, own, false), "");
  EXPECT_THAT(outlets::objection({"192.0.2.2", 7000}, own, true), HasSubstr("needs TLS"));
  EXPECT_EQ(outlets::objection({"::1", 7002}, own, true), "");
}

TEST(TargetKeys, AMistakeIsNamedWithoutRepeatingASecret) {
  const std::map<std::string, std::string> wrong{
      {"url = 'ftp://h/hidden'", "malformed"},
      {"url = 'amqps://u:hidden@h'", "credentials"},
      {"url = 'amqp://h'", "without TLS"},
      {"url = 'https://h/hidden'", "secret_file is missing"},
      {"url = 'amqps://h'\ncertificate_file = 'c'", "key_file is missing"},
      {"url = 'amqp://127.0.0.1'\ncertificate_file = 'c'\nkey_file = 'k'", "without TLS"},
      {"url = 'amqps://h'\nauthorization_file = 'a'", "only for webhooks"},
      {"url = 'amqps://h'\nrequires_subscriber = false", "only for MQTT and STOMP"},
      {"url = 'mqtts://h/hidden'", "does not use"},
      {"url = 'amqps://h'\ntopic = \"a\\nb\"", "not a valid name"},
      {"url = 'amqps://h'\nwhen_full = 'wait'", "refuse, drop"},
      {"url = 'mqtts://h'\n[queue]\ncarrier = 't'", "no AMQP"},
      {"url = 'amqps://h'\n[[feed]]\ntarget = 't'\ntypes = 'file'", "unknown type"},
      {"url = 'amqps://h'\n[[target]]\nname = 't'\nurl = 'amqps://h'", "used twice"}};
  for (const auto& [keys, why] : wrong) {
    const auto read = topology::read_text(
        event_world::topology_with("[[target]]\nname = 't'\n" + keys), "/t.toml");
    ASSERT_EQ(read.mistakes.size(), 1U) << keys;
    EXPECT_THAT(read.mistakes[0].render(),
                testing::AllOf(HasSubstr(why), testing::Not(HasSubstr("hidden"))));
  }
}

}  // namespace dunlin::testkit
