// SSE-KMS on the simulated cluster, with the built-in key store and with Vault.
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/kms/key_names.hpp"
#include "runtime/kms/sealing.hpp"
#include "runtime/kms/vault.hpp"
#include "tests/trials/kms_workload.hpp"
#include "tests/trials/settings_workload.hpp"
#include "tests/trials/tenants/tenant_world.hpp"
#include "tests/unit/apps/temp_folder.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dunlin::testkit::kms_test {
namespace {

using namespace std::chrono_literals;
using kms::KeyOrder;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using header_list = std::vector<http::header>;

const std::string sse = "x-amz-server-side-encryption", key_id = sse + "-aws-kms-key-id";
const std::string with_vault = "[kms]\naddress = 'http://127.0.0.1:8200'\ncache_time = '5s'\n";
const std::string vault_key = "dunlin-000000000000.k";
const std::string own_arn = "arn:aws:kms:us-east-1:000000000000:key/";

header_list under(const std::string& key) { return {{sse, "aws:kms"}, {key_id, key}}; }
std::string code_of(const virtual_cluster::answer& said) {
  return said.status < 300 ? "OK" : element_of(said.body, "Code");
}

/// The default account has the key "k", and the versioned bucket "left" in the first region.
struct key_world : tenant_world {
  explicit key_world(const std::string& keys, int nodes = 1) : tenant_world(1, nodes, keys) {
    make_versioned(first_site, "left");
    change(KeyOrder::CREATE, "k");
  }
  void change(KeyOrder::Action action, const std::string& key, const std::string& tenant = {}) {
    EXPECT_EQ(order_key(*this, "n1", action, key, tenant).refusal(), "");
  }
  answer put(const std::string& path, const header_list& headers = {}) {
    return s3(first_site, "PUT", path, "readable text", headers);
  }
  answer get(const std::string& path) {
    return s3(path.starts_with("/right") ? second_site : first_site, "GET", path);
  }
  void replicate(const std::string& of_rule, const std::string& of_destination) {
    auto rule = replication_rule("right");
    rule.insert(rule.find("</Destination>"), of_destination);
    rule.insert(rule.find("<Destination>"), of_rule);
    must(first_site, "PUT", "/left?replication=", replication_configuration(rule));
  }
  void add_destination() {
    make_versioned(second_site, "right");
    make_role();
    change(KeyOrder::CREATE, "other");
    time().run_for(3s);
  }
  virtual_vault& vault() { return store().vault; }
};

TEST(KmsNames, AllSpellingsOfAKeyMeanTheSame) {
  const kms::key_name wanted{"111122223333", "k"};
  for (const auto* id : {"k", "alias/k", "arn:aws:kms:k", "arn:aws:kms:any:111122223333:key/k",
                         "arn:aws:kms::111122223333:alias/k"})
    EXPECT_EQ(kms::parse_key_id(id, "111122223333"), wanted) << id;
  EXPECT_EQ(kms::parse_key_id("alias/aws/s3", "111122223333")->name, "default");
  for (const auto* id : {"../sys/seal", "a b", "k-", "a.b", "alias/",
                         "arn:aws:kms:", "arn:aws:kms::", "arn:aws:kms:r:12:key/k",
                         "arn:aws:kms:r:111122223333", "arn:aws:kms:\n:111122223333:key/k"})
    EXPECT_FALSE(kms::parse_key_id(id, "111122223333")) << id;
}

TEST(KmsSealing, ARowOpensOnlyWithItsOwnAccountKeyVersionAndContext) {
  const std::vector<std::string> sealing{std::string(32, 's')};
  const std::string secret(32, 'd');
  v1::Encryption stored;
  stored.mutable_kms()->set_key("k");
  kms::seal(sealing[0], secret, stored);
  EXPECT_EQ(kms::unseal(sealing, stored), secret);
  EXPECT_EQ(crypto::hex(kms::wrapping_key(sealing[0], stored.kms())),
            "6fa539760f0b9b4adf4f1b648b88eef54e036208d77aebd4bcdeaf3150a7b1ea");
  std::vector<v1::Encryption> changed(5, stored);
  changed[0].mutable_kms()->set_account("111122223333");
  changed[1].mutable_kms()->set_key("other");
  changed[2].mutable_kms()->set_version(2);
  changed[3].mutable_kms()->set_context("{}");
  changed[4].clear_kms();  // as a release before 20 reads it
  for (const auto& one : changed)
    EXPECT_FALSE(kms::unseal(sealing, one)) << one.kms().ShortDebugString();
}

class KmsStores : public testing::TestWithParam<bool> {
protected:
  key_world world{GetParam() ? with_vault : ""};
};
INSTANTIATE_TEST_SUITE_P(Both, KmsStores, testing::Bool(),
                         [](const auto& one) { return one.param ? "Vault" : "BuiltIn"; });

TEST_P(KmsStores, ADisabledKeyStopsReadsAtOnceAndInOtherRegionsWithinFiveSeconds) {
  world.add_destination();
  world.must(second_site, "PUT", "/right/a", "readable text", under("k"));
  EXPECT_EQ(header_of(world.put("/left/a", under("alias/k")), key_id), own_arn + "k");
  world.put("/left/b", under("other"));
  EXPECT_EQ(world.get("/left/a").body, "readable text");
  EXPECT_EQ(world.get("/right/a").body, "readable text");
  world.change(KeyOrder::DISABLE, "k");
  EXPECT_EQ(code_of(world.get("/left/a")), "KMS.DisabledException");
  EXPECT_EQ(code_of(world.put("/left/c", under("k"))), "KMS.DisabledException");
  EXPECT_EQ(code_of(world.s3(first_site, "PUT", "/left/c", "", {{"x-amz-copy-source", "/left/a"}})),
            "KMS.DisabledException");
  EXPECT_EQ(world.get("/left/b").body, "readable text");
  world.time().run_for(4s);
  EXPECT_EQ(code_of(world.get("/right/a")), "KMS.DisabledException");
  EXPECT_THAT(order_key(world, "w1", KeyOrder::ENABLE, "k").refusal(), HasSubstr("home region"));
  world.change(KeyOrder::ENABLE, "k");
  EXPECT_EQ(world.get("/left/a").body, "readable text");
}

TEST_P(KmsStores, AKeyServesOnlyTheBucketsOfItsAccount) {
  const auto acme = world.add_customer("acme");
  const auto path = "/" + acme.bucket + "/a";
  const auto put = [&](const std::string& key) {
    return code_of(world.as(acme.root, first_site, "PUT", path, "text", under(key)));
  };
  EXPECT_EQ(put("k"), "KMS.NotFoundException");
  EXPECT_EQ(put(own_arn + "k"), "KMS.NotFoundException");
  EXPECT_EQ(put(own_arn + "default"), "KMS.NotFoundException");
  EXPECT_EQ(code_of(world.as(acme.root, first_site, "PUT",
                             "/" + acme.bucket + "?encryption=", kms_rule(own_arn + "k", true))),
            "KMS.NotFoundException");
  world.change(KeyOrder::CREATE, "k", "acme");
  EXPECT_EQ(put("k"), "OK");
  world.change(KeyOrder::DISABLE, "k");
  EXPECT_EQ(world.as(acme.root, first_site, "GET", path, "").body, "text");
  EXPECT_EQ(order_key(world, "n1", KeyOrder::LIST, "").keys_size(), 3);
  const auto own = order_key(world, "n1", KeyOrder::LIST, "", "acme");
  ASSERT_EQ(own.keys_size(), 2);
  EXPECT_EQ(own.keys(1).arn(), "arn:aws:kms:us-east-1:" + acme.account + ":key/k");
  for (const auto* action : {"ListUsers", "ListGroups", "ListRoles"})
    EXPECT_THAT(world.must_iam(acme.root, action), Not(HasSubstr(">k<"))) << action;
}

TEST_P(KmsStores, AStandbyGetsTheObjectsOfADisabledKeyAndKeepsThemUnreadable) {
  world.put("/left/a", under("k"));
  world.change(KeyOrder::DISABLE, "k");
  world.add_standby("left");
  world.await_shipped(first_site);
  world.lose(first_site);
  world.order_region(second_site, "promote", first_site);
  EXPECT_EQ(code_of(world.s3(second_site, "GET", "/left/a")), "KMS.DisabledException");
  EXPECT_EQ(order_key(world, "w1", KeyOrder::ENABLE, "k").refusal(), "");
  EXPECT_EQ(world.s3(second_site, "GET", "/left/a").body, "readable text");
}

TEST_P(KmsStores, AReplicaGetsTheKeyOfItsRuleOrOfItsDestinationOrOfItsSource) {
  world.add_destination();
  const auto key_of_replica = [&](const std::string& name, const header_list& headers) {
    world.put("/left/" + name, headers);
    world.await_shipped(first_site);
    const auto said = world.get("/right/" + name);
    EXPECT_EQ(said.body, "readable text") << name;
    const auto arn = header_of(said, key_id);
    return arn.empty() ? header_of(said, sse) : arn.substr(arn.rfind('/') + 1);
  };
  world.replicate("", "");
  EXPECT_EQ(key_of_replica("same", under("k")), "k");
  world.must(second_site, "PUT", "/right?encryption=", kms_rule("other", true));
  EXPECT_EQ(key_of_replica("destination", under("k")), "other");
  EXPECT_EQ(key_of_replica("plain", {}), "other");
  EXPECT_EQ(key_of_replica("sealed", {{sse, "AES256"}}), "AES256");
  world.replicate("",
                  "<EncryptionConfiguration><ReplicaKmsKeyID>alias/aws/s3</ReplicaKmsKeyID>"
                  "</EncryptionConfiguration>");
  EXPECT_EQ(key_of_replica("rule", under("k")), "default");
  world.replicate(
      "<SourceSelectionCriteria><SseKmsEncryptedObjects><Status>Disabled</Status>"
      "</SseKmsEncryptedObjects></SourceSelectionCriteria>",
      "");
  world.put("/left/stays", under("k"));
  world.await_shipped(first_site);
  EXPECT_EQ(world.get("/right/stays").status, 404);
}

TEST(KmsReplicas, TheKeyOfAnotherAccountFailsTheReplica) {
  key_world world("");
  world.add_destination();
  world.replicate("",
                  "<EncryptionConfiguration><ReplicaKmsKeyID>arn:aws:kms:r:111122223333:key/k"
                  "</ReplicaKmsKeyID></EncryptionConfiguration>");
  world.put("/left/a", under("k"));
  world.time().run_for(10s);
  EXPECT_EQ(header_of(world.get("/left/a"), "x-amz-replication-status"), "FAILED");
  EXPECT_EQ(world.get("/right/a").status, 404);
}

TEST(KmsRequests, WrongHeadersAreRefused) {
  key_world world("");
  const auto context = [](const std::string& text) {
    return header_list{{sse, "aws:kms"}, {sse + "-context", crypto::base64(text)}};
  };
  for (const auto& headers :
       {header_list{{key_id, "k"}}, header_list{{sse, "AES256"}, {key_id, "k"}},
        header_list{{sse, "aws:kms"}, {sse + "-bucket-key-enabled", "yes"}},
        header_list{{sse, "aws:kms"}, {sse + "-context", "{}"}}, context("[]"),
        context(R"({"a":1})"), context(R"({"a":")" + std::string(2000, 'x') + "\"}")})
    EXPECT_EQ(code_of(world.put("/left/a", headers)), "InvalidArgument") << headers.back().value;
  EXPECT_EQ(code_of(world.put("/left/a", under("absent"))), "KMS.NotFoundException");
  EXPECT_EQ(header_of(world.put("/left/a", context(R"({"b":"1", "a":"2"})")), sse + "-context"),
            crypto::base64(R"({"a":"2","b":"1"})"));
  EXPECT_EQ(header_of(world.get("/left/a"), key_id), own_arn + "default");
}

TEST(KmsRequests, APolicySeesTheArnHoweverTheKeyIsNamed) {
  key_world world("");
  const auto own = world.add_customer("default");
  world.must(first_site, "PUT", "/" + own.bucket + "?policy=",
             fmt::format(R"({{"Statement":[
      {{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::{0}/*"}},
      {{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::{0}/*",
        "Condition":{{"StringNotEquals":{{"s3:{1}":"{2}k"}}}}}}]}})",
                         own.bucket, key_id, own_arn));
  const auto put = [&](const header_list& headers) {
    return code_of(world.as(own.alice, first_site, "PUT", "/" + own.bucket + "/a", "x", headers));
  };
  for (const auto& id : {std::string("k"), std::string("alias/k"), own_arn + "k"})
    EXPECT_EQ(put(under(id)), "OK") << id;
  EXPECT_EQ(put(under("default")), "AccessDenied");
  EXPECT_EQ(put({}), "AccessDenied");
}

TEST(KmsRequests, ADenialOfAKeyHoldsForReadsWritesAndCopies) {
  key_world world("");
  const auto own = world.add_customer("default");
  const auto bucket = "/" + own.bucket;
  world.put(bucket + "/a", under("k"));
  world.put(bucket + "/b", under("default"));
  world.must_iam(
      own.root, "PutUserPolicy",
      {{"UserName", "alice"},
       {"PolicyName", "keys"},
       {"PolicyDocument", R"({"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"},
                      {"Effect":"Deny","Action":"kms:*","Resource":"arn:aws:kms:*:*:key/k"}]})"}});
  world.time().run_for(5s);
  const auto tries = [&](const char* method, const char* key, const header_list& headers) {
    return code_of(world.as(own.alice, first_site, method, bucket + key, "", headers));
  };
  EXPECT_EQ(tries("GET", "/a", {}), "AccessDenied");
  EXPECT_EQ(tries("PUT", "/c", under("alias/k")), "AccessDenied");
  EXPECT_EQ(tries("PUT", "/c", {{"x-amz-copy-source", bucket + "/a"}}), "AccessDenied");
  EXPECT_EQ(tries("GET", "/b", {}), "OK");
  EXPECT_EQ(tries("PUT", "/c", under("default")), "OK");
}

TEST(KmsRequests, ACopyOntoItselfTakesTheNewKey) {
  key_world world("");
  world.must(first_site, "PUT", "/flat");
  world.put("/flat/a", {{sse, "AES256"}});
  for (const auto* key : {"k", "default"}) {
    auto headers = under(key);
    headers.push_back({"x-amz-copy-source", "/flat/a"});
    world.must(first_site, "PUT", "/flat/a", "", headers);
    EXPECT_EQ(header_of(world.get("/flat/a"), key_id), own_arn + key);
  }
}

TEST(KmsVault, ABucketKeySavesCallsAndExpiresAfterTheCacheTime) {
  key_world world(with_vault);
  world.must(first_site, "PUT", "/left?encryption=", kms_rule("k", true));
  world.put("/left/first");
  world.vault().trouble = virtual_vault::fault::sealed;
  EXPECT_EQ(code_of(world.put("/left/warm")), "OK");
  EXPECT_EQ(world.get("/left/warm").body, "readable text");
  EXPECT_EQ(world.put("/left/own", {{sse + "-bucket-key-enabled", "false"}}).status, 503);
  for (const auto fault : {virtual_vault::fault::sealed, virtual_vault::fault::hangs}) {
    world.vault().trouble = fault;
    world.time().run_for(5s);
    EXPECT_EQ(world.get("/left/warm").status, 503);
    EXPECT_EQ(world.put("/left/cold").status, 503);
  }
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("SSE-KMS fails on this node"));
  world.vault().trouble = virtual_vault::fault::none;
  EXPECT_EQ(world.get("/left/warm").body, "readable text");
  EXPECT_EQ(world.get("/left/cold").status, 404);
  world.time().run_for(5s);
  EXPECT_THAT(world.troubles_in(first_site), IsEmpty());
}

TEST(KmsVault, RetiringAVersionInVaultStopsOnlyItsObjects) {
  key_world world(with_vault);
  world.must(first_site, "PUT", "/left?encryption=", kms_rule("k", true));
  world.put("/left/old");
  auto& key = world.vault().keys.at(vault_key);
  key.version = key.min_decryption_version = 2;
  world.time().run_for(5s);
  EXPECT_EQ(code_of(world.get("/left/old")), "KMS.KMSInvalidStateException");
  EXPECT_EQ(code_of(world.put("/left/new")), "OK");
  world.time().run_for(5s);
  EXPECT_EQ(world.get("/left/new").body, "readable text");
}

TEST(KmsVault, AVanishedKeyIsReportedAndNotCreatedAgainAlsoAfterARestart) {
  key_world world(with_vault);
  world.put("/left/old", under("k"));
  auto saved = world.vault().keys.extract(vault_key);
  world.crash("n1");
  world.start("n1");
  world.time().run_for(15s);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("lost or replaced the key " + vault_key));
  EXPECT_EQ(code_of(world.put("/left/new", under("k"))), "KMS.KMSInvalidStateException");
  EXPECT_THAT(order_key(world, "n1", KeyOrder::ROTATE, "k").refusal(), HasSubstr("lost or"));
  EXPECT_THAT(world.vault().keys, IsEmpty());
  world.vault().keys.insert(std::move(saved));
  world.time().run_for(11s);
  EXPECT_THAT(world.troubles_in(first_site), IsEmpty());
  EXPECT_EQ(world.get("/left/old").body, "readable text");
}

TEST(KmsVault, AReplacedKeyTakesNoWritesUntilAnOperatorForgetsTheRealOne) {
  key_world world(with_vault);
  world.put("/left/old", under("k"));
  EXPECT_THAT(order_key(world, "n1", KeyOrder::FORGET, vault_key).refusal(),
              HasSubstr("still works"));
  ++world.vault().keys.at(vault_key).creation;
  world.time().run_for(1s);
  EXPECT_EQ(code_of(world.put("/left/new", under("k"))), "KMS.KMSInvalidStateException");
  world.change(KeyOrder::FORGET, vault_key);
  EXPECT_EQ(code_of(world.put("/left/new", under("k"))), "OK");
  world.time().run_for(11s);
  EXPECT_THAT(world.troubles_in(first_site), IsEmpty());
}

TEST(KmsVault, AKeyThatThePreviousReleaseHasUsedIsFoundInTheStoredData) {
  knobs made;
  made.topology =
      "[cluster]\nname = 'old'\n[metadata]\npartitions = 1\nreplicas = 1\n[objects]\nreplicas = "
      "1\n[[node]]\nname = 'n1'\nroles = ['database', 'storage', 'access', 'queue']\ns3 = "
      "'127.0.0.1:7000'\ncontrol = '127.0.0.1:7001'\nbulk = '127.0.0.1:7002'\nadmin = "
      "'127.0.0.1:7003'\n" +
      with_vault;
  virtual_cluster cluster(1, made);
  cluster.set_release("n1", oldest_peer_release);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  cluster.call("n1", "PUT", "/data");
  cluster.call("n1", "PUT", "/data", "encryption=", kms_rule("default", false));
  const auto put = [&] { return code_of(cluster.call("n1", "PUT", "/data/a", "", "text")); };
  ASSERT_EQ(put(), "OK");
  cluster.store().vault.keys.clear();
  EXPECT_EQ(put(), "KMS.KMSInvalidStateException") << "during the upgrade";
  cluster.crash("n1");
  cluster.set_release("n1", newest_release);
  cluster.start("n1");
  cluster.time().run_for(40s);
  EXPECT_EQ(put(), "KMS.KMSInvalidStateException");
  EXPECT_THAT(cluster.store().vault.keys, IsEmpty());
}

TEST(KmsVault, ANewClusterCreatesKeysWhileAPartitionIsDown) {
  knobs made;
  made.topology =
      "[cluster]\nname = 'new'\n[metadata]\npartitions = 1\nreplicas = 1\n[objects]\nreplicas = "
      "1\n" +
      with_vault;
  for (int number = 1; number <= 3; ++number)
    made.topology += fmt::format(
        "[[node]]\nname = 'n{0}'\nroles = [{1}]\ncontrol = '127.0.0.1:7{0}01'\nbulk = "
        "'127.0.0.1:7{0}02'\nadmin = '127.0.0.1:7{0}03'\n{2}",
        number, number == 1 ? "'access', 'storage', 'queue'" : "'database'",
        number == 1 ? "s3 = '127.0.0.1:7100'\n" : "");
  virtual_cluster cluster(1, made);
  cluster.store().vault.trouble = virtual_vault::fault::sealed;
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  ASSERT_NE(cluster.leader_of(0), cluster.leader_of(1));
  cluster.crash(cluster.leader_of(1));
  cluster.store().vault.trouble = virtual_vault::fault::none;
  EXPECT_EQ(order_key(cluster, "n1", KeyOrder::CREATE, "k").refusal(), "");
}

/// An AppRole whose secret id is in a real file.
struct approle_files {
  explicit approle_files(const std::string& secret_id) { write(secret_id); }
  void write(const std::string& secret_id) const {
    EXPECT_TRUE(crypto::write_secret_file(file, secret_id));
  }
  std::string section() const {
    return fmt::format("{}role_id = 'role'\nsecret_id_file = '{}'\n", with_vault, file);
  }

  temp_folder folder;
  std::string file = folder / "secret-id";
};

TEST(KmsLogins, AStaleSecretIdCostsARegionOneFailureAndANewOneWorksAtOnce) {
  const approle_files role("stale");
  tenant_world world(1, 3, role.section());
  auto& vault = world.store().vault;
  vault.secret_id = "valid";
  world.make_versioned(first_site, "left");
  world.crash("n2");
  world.start("n2");
  world.time().run_for(40s);
  EXPECT_EQ(vault.calls["refused login"], 2);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("Vault refuses the secret id in"));
  role.write("valid");
  EXPECT_EQ(code_of(world.s3(first_site, "PUT", "/left/a", "text", under("default"))), "OK");
}

TEST(KmsLogins, AMissingRightIsNamedAndLeavesNoTokensBehind) {
  const approle_files role("not issued yet");
  tenant_world world(1, 1, role.section());
  auto& vault = world.store().vault;
  vault.secret_id = "valid";
  vault.denied_action = "datakey";
  role.write("valid");
  world.time().run_for(60s);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("policy lacks that path"));
  EXPECT_LE(vault.calls["login"], 12);
  EXPECT_EQ(vault.tokens.size(), 2U) << "one for each node";
}

TEST(KmsLogins, ProcessesOfOneMachineShareARefusal) {
  const approle_files role("stale");
  virtual_vault server;
  server.secret_id = "valid";
  const auto starts = [&] {
    kms::vault client(
        topology::kms_settings{.address = std::string(virtual_vault::address),
                               .role_id = "role",
                               .secret_id_file = role.file},
        [&](const auto& request, auto) { return coro::ready(server.serve(*request)); },
        kms::machine_login_guard(role.file, role.folder / "refused"));
    kms::finish(client.create("key"));
  };
  for (int start = 0; start < 5; ++start)
    EXPECT_THROW(starts(), kms::failure);
  EXPECT_EQ(server.calls["refused login"], 1);
  role.write("valid");
  EXPECT_NO_THROW(starts());
}

TEST(KmsVault, ANodeWithoutItsAddressSaysSo) {
  key_world world(with_vault);
  world.put("/left/a", under("k"));
  auto text = world.shape().topology;
  world.set_topology("n1", text.erase(text.find(with_vault), with_vault.size()));
  world.crash("n1");
  world.start("n1");
  world.time().run_for(10s);
  EXPECT_EQ(world.get("/left/a").status, 503);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("stored objects need Vault"));
}

TEST(KmsVault, ItIsAddedAndRemovedWithoutARestart) {
  key_world world("");
  world.put("/left/before", under("k"));
  change_settings(world, {{"kms.address", std::string(virtual_vault::address)}});
  EXPECT_EQ(code_of(world.put("/left/a", under("k"))), "OK");
  EXPECT_TRUE(world.vault().keys.contains(vault_key));
  EXPECT_EQ(world.get("/left/before").body, "readable text");
  EXPECT_EQ(world.get("/left/a").body, "readable text");

  change_settings(world, {{"kms.address", ""}});
  EXPECT_EQ(world.get("/left/a").status, 503) << "its key must have left the cache";
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("stored objects need Vault"));
  change_settings(world, {{"kms.address", std::string(virtual_vault::address)}});
  EXPECT_EQ(world.get("/left/a").body, "readable text");
  EXPECT_THAT(world.troubles_in(first_site), Not(HasSubstr("Vault")));

  world.vault().trouble = virtual_vault::fault::sealed;
  world.time().run_for(15s);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("SSE-KMS fails on this node"));
}

TEST(KmsVault, NothingIsStoredWhileANewTokenFileIsMissing) {
  key_world world(with_vault);
  EXPECT_EQ(code_of(world.put("/left/a", under("k"))), "OK");
  change_settings(world, {{"kms.token_file", "/nonexistent/vault-token"}});
  EXPECT_EQ(world.put("/left/b", under("k")).status, 503);
  EXPECT_EQ(world.get("/left/b").status, 404);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("/nonexistent/vault-token"));
  change_settings(world, {{"kms.token_file", ""}});
  EXPECT_EQ(code_of(world.put("/left/b", under("k"))), "OK");
}

TEST(KmsVault, ConcurrentRequestsShareOneCall) {
  key_world world(with_vault);
  world.put("/left/a", under("k"));
  world.time().run_for(6s);
  world.store().latency = 500ms;
  world.vault().calls["decrypt"] = 0;
  auto answered = 0;
  for (int request = 0; request < 20; ++request)
    world.send("n1", "GET", "/left/a", "", "",
               [&](const auto& said) { answered += said.status == 200 ? 1 : 0; });
  world.time().run_for(2s);
  EXPECT_EQ(answered, 20);
  EXPECT_LE(world.vault().calls["decrypt"], 2) << "the periodic check may add one";
}

TEST(KmsSettings, NewBucketsAreEncryptedIfTheOperatorSaysSo) {
  key_world world("[kms]\nencrypt_new_buckets = 'aws:kms'\n");
  const auto said = world.put("/left/a");
  EXPECT_EQ(header_of(said, key_id), own_arn + "default");
  EXPECT_EQ(header_of(said, sse + "-bucket-key-enabled"), "true");
  EXPECT_EQ(world.s3(first_site, "PUT", "/left").status, 200);
}

}  // namespace
}  // namespace dunlin::testkit::kms_test
