#include "tests/trials/sealing_workload.hpp"

#include "messages/sealing/desk.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/secret_sealer.hpp"
#include "tests/trials/role_orders.hpp"
#include "tests/trials/state_checks.hpp"
#include "tests/trials/tenants/tenant_world.hpp"

#include <fmt/ranges.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using sealing::SealingOrder;
using sealing::SealingReport;

static constexpr auto sealed_text = "written under the old sealing key";

SealingReport order_sealing(virtual_cluster& cluster, const node_id& through,
                            SealingOrder::Action action, bool with_kms) {
  SealingOrder order;
  order.set_kms(with_kms);
  order.set_action(action);
  order.set_request(std::to_string(cluster.time().now().count()));
  for (const auto end = cluster.time().now() + 30s;; cluster.time().run_for(250ms)) {
    auto report = wait_for_callback<SealingReport>(cluster, [&](auto done) {
      order_role(cluster, cluster.roles(through).find<sealing::desk_actor>("sealing manager"),
                 order, SealingReport(), std::function<void(const SealingReport&)>(done));
    });
    if (!report.running() && (!report.for_now() || cluster.time().now() >= end)) return report;
  }
}

std::vector<std::string> tables_sealed_by(virtual_cluster& cluster, const std::string& key) {
  const auto name = crypto::name_of_key(key);
  std::set<std::string> found;
  const auto look = [&]<class Record>(const partition_rows& rows, table where, Record record,
                                      const char* what) {
    for (const auto& [row, value] : rows.of(where))
      if (record.ParseFromString(value) && record.encryption().sealed_by() == name)
        found.insert(what);
  };
  for (const auto id : cluster.partitions()) {
    const auto leader = cluster.leader_of(id);
    const auto state = leader.empty() ? nullptr : cluster.state(leader, id);
    if (!state) continue;
    const auto rows = served_rows(*state);
    look(rows, table::objects, v1::ObjectRecord(), "objects");
    look(rows, table::uploads, v1::UploadRecord(), "uploads");
    for (const auto& [row, value] : rows.of(table::access_keys))
      if (value.find(crypto::hex(name)) != std::string::npos) found.insert("access_keys");
    for (const auto& [row, value] : rows.of(table::buckets))
      if (value.find(name) != std::string::npos) found.insert("buckets");
  }
  return {found.begin(), found.end()};
}

sealing_workload::sealing_workload(virtual_cluster& cluster)
    : cluster_(cluster),
      rotates_(cluster.seed() % 3 == 1),
      old_key_(cluster.sealing_keys().front()),
      new_key_(crypto::key_bytes, 'n') {
  if (rotates_) cluster_.sealing_keys().push_back(new_key_);
}

virtual_cluster::answer sealing_workload::call_as(const credentials& who, const std::string& method,
                                                  const std::string& path, const std::string& query,
                                                  const std::string& body,
                                                  const std::vector<http::header>& headers) {
  std::mt19937_64 random(cluster_.seed());
  for (int tries = 1;; ++tries, cluster_.time().run_for(1s)) {
    auto said = wait_for_callback<virtual_cluster::answer>(cluster_, [&](auto done) {
      cluster_.send_as(who, cluster_.any_access_node(random), method, path, query, body, done,
                       headers);
    });
    if (said.status == 200) return said;
    if (tries < 5 && (said.status == 0 || said.status == 503)) continue;
    mistakes_.push_back(fmt::format("{} {} answers {}: {}", method, path, said.status, said.body));
    return said;
  }
}

void sealing_workload::begin(const std::string& bucket) {
  if (!rotates_) return;
  bucket_ = "/" + bucket;
  const auto& root = cluster_.root();
  const std::vector<http::header> sealed{{"x-amz-server-side-encryption", "AES256"}};
  call_as(root, "PUT", bucket_);
  call_as(root, "PUT", bucket_ + "/whole", "", sealed_text, sealed);
  upload_ = "uploadId=" +
            element_of(call_as(root, "POST", bucket_ + "/parts", "uploads=", "", sealed).body,
                       "UploadId");
  call_as(root, "PUT", bucket_ + "/parts", "partNumber=1&" + upload_, sealed_text);
  part_tag_ = crypto::hex(crypto::md5::of(sealed_text));
  auto manager = root;
  manager.service = "iam";
  const std::vector<http::header> form{{"Content-Type", "application/x-www-form-urlencoded"}};
  const auto key = call_as(manager, "POST", "/", "", "Action=CreateAccessKey", form).body;
  user_ = {element_of(key, "AccessKeyId"), element_of(key, "SecretAccessKey"), root.region};
}

// A crash runs what is due at that instant, which may be a start of the same node.
void sealing_workload::restart(const node_id& name) {
  cluster_.tell(name + " starts again with other sealing keys");
  cluster_.crash(name);
  if (!cluster_.runs(name)) cluster_.start(name);
}

void sealing_workload::work(std::uint32_t second) {
  constexpr std::uint64_t latest_second = 17;
  if (!rotates_ || second <= cluster_.seed() % latest_second) return;
  cluster_.sealing_keys() = {new_key_, old_key_};
  for (const auto& name : cluster_.nodes()) {
    if (!cluster_.runs(name) || cluster_.is_paused(name) || cluster_.disk_may_fail(name)) continue;
    const auto loaded =
        cluster_.roles(name).find<std::shared_ptr<const crypto::secret_sealer>>("secret sealer");
    if (loaded->keys() != cluster_.sealing_keys()) return restart(name);
  }
}

bool sealing_workload::restart_all() {
  for (const auto& name : cluster_.nodes())
    if (cluster_.runs(name)) restart(name);
  const auto is_ready = cluster_.wait_until_ready(30s);
  if (!is_ready) mistakes_.emplace_back("the nodes are not ready with the changed sealing keys");
  return is_ready;
}

/// The job must get there without an order to rewrap.
bool sealing_workload::await_retirement() {
  std::mt19937_64 random(cluster_.seed());
  const auto name = crypto::hex(crypto::name_of_key(old_key_));
  auto partitions = cluster_.partitions().size();
  for (auto end = cluster_.time().now() + 120s;;) {
    cluster_.time().run_for(5s);
    // A split rightly spoils a scan, and a low split_bytes causes a long series of them.
    if (const auto now = cluster_.partitions().size(); now > partitions) {
      partitions = now;
      end = std::max(end, cluster_.time().now() + 60s);
    }
    const auto report =
        order_sealing(cluster_, cluster_.any_access_node(random), SealingOrder::CHECK);
    const auto key = std::ranges::find(report.keys(), name, &SealingReport::Key::name);
    if (key != report.keys().end() && key->can_retire()) return true;
    if (cluster_.time().now() < end) continue;
    mistakes_.push_back("the old key cannot be retired: " + report.ShortDebugString());
    return false;
  }
}

void sealing_workload::read_back() {
  call_as(user_, "POST", bucket_ + "/parts", upload_,
          "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part_tag_ +
              "</ETag></Part></CompleteMultipartUpload>");
  for (const auto* key : {"/whole", "/parts"})
    if (const auto said = call_as(user_, "GET", bucket_ + key);
        said.status == 200 && said.body != sealed_text)
      mistakes_.push_back(bucket_ + key + " has other bytes after the rewrapping");
}

std::vector<std::string> sealing_workload::finish() {
  if (!rotates_ || !mistakes_.empty()) return mistakes_;
  cluster_.sealing_keys() = {new_key_, old_key_};
  if (!restart_all() || !await_retirement()) return mistakes_;
  if (const auto left = tables_sealed_by(cluster_, old_key_); !left.empty())
    mistakes_.push_back(fmt::format("the old key can be retired, but rows in {} need it", left));
  cluster_.sealing_keys() = {new_key_};
  if (restart_all()) read_back();
  return mistakes_;
}

}  // namespace dunlin::testkit
