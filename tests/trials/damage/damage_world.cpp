#include "tests/trials/damage/damage_world.hpp"

#include "actors/s3_gateway/version_id.hpp"
#include "messages/damage/desk.hpp"
#include "tests/trials/classes/class_world.hpp"
#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/role_orders.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using damage::DamageOrder;
using damage::DamageReport;

static std::string second_disk_of(const node_id& name) { return "/mnt/" + name; }

static knobs damage_knobs(const std::string& scrub_interval) {
  knobs made;
  made.topology = fmt::format(
      "[cluster]\nname = 'damaged'\n[metadata]\npartitions = 1\n[objects]\nreplicas = 2\n"
      "replica_sets = 4\npage_bytes = '64KiB'\nscrub_interval = '{}'\n",
      scrub_interval);
  int number = 0;
  for (const auto& name : damage_world::servers) {
    ++number;
    made.topology += class_world::node_table(name, "'database', 'access'", number) +
                     fmt::format("s3 = '127.0.0.1:7{0:02}0'\nnfs = '127.0.0.1:7{0:02}9'\n", number);
  }
  for (const auto& name : damage_world::stores)
    made.topology += class_world::node_table(name, "'storage'", ++number) +
                     fmt::format("rack = '{}'\ndisks = ['{}']\n", name, second_disk_of(name));
  made.tuning = {.collect_interval = 1s,
                 .garbage_grace = 3s,
                 .sweep_interval = 4s,
                 .orphan_age = 30s,
                 .survey_interval = 1s};
  return made;
}

damage_world::damage_world(std::uint64_t seed, const std::string& scrub_interval)
    : cluster(seed, damage_knobs(scrub_interval)), random(seed) {
  cluster.start_all();
  if (!cluster.wait_until_ready(30s)) throw std::runtime_error("the cluster does not start");
  for (const auto* bucket : {"copied", "coded", "cold", "kept"})
    insist("PUT", bucket);
  create_file_bucket(cluster, "home");
  insist("PUT", "kept?versioning=",
         "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  insist("PUT", "kept?lifecycle=",
         "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>90</"
         "Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>90</NoncurrentDays></"
         "NoncurrentVersionExpiration></Rule></LifecycleConfiguration>");
  for (const auto& one :
       {adding_class("wide", "data: 2 parity: 1 domain: RACK"), adding_store("far"),
        moving_to("coded", "wide"), moving_to("cold", "far")})
    if (const auto report = order_class(cluster, one); !report.refusal().empty())
      throw std::runtime_error(report.refusal());
  cluster.time().run_for(3s);
}

node_id damage_world::any_server() { return cluster.any_access_node(random); }

std::string damage_world::random_bytes(std::size_t size) {
  std::string bytes(size, '\0');
  std::ranges::generate(bytes, [this] { return static_cast<char>(random()); });
  return bytes;
}

static virtual_cluster::answer call_for_item(virtual_cluster& cluster, const node_id& through,
                                             const std::string& method, const std::string& name,
                                             const std::string& body = {}) {
  const auto mark = name.find('?');
  return cluster.call(through, method, "/" + name.substr(0, mark),
                      mark == std::string::npos ? "" : name.substr(mark + 1), body);
}

virtual_cluster::answer damage_world::insist(const std::string& method, const std::string& name,
                                             const std::string& body) {
  for (const auto end = cluster.time().now() + 120s;; cluster.time().run_for(500ms)) {
    auto said = call_for_item(cluster, any_server(), method, name, body);
    if (said.status / 100 == 2) return said;
    if (cluster.time().now() >= end || said.status / 100 == 4)
      throw std::runtime_error(
          fmt::format("{} {} answers {}: {}", method, name, said.status, said.body));
  }
}

virtual_cluster::answer damage_world::get(const std::string& name) {
  return call_for_item(cluster, any_server(), "GET", name);
}

static std::string header_in(const virtual_cluster::answer& said, const std::string& name) {
  const auto found = std::ranges::find(said.headers, name, &http::header::name);
  return found == said.headers.end() ? "" : found->value;
}

std::string damage_world::note(const std::string& name, const virtual_cluster::answer& said,
                               std::string bytes) {
  const auto version = header_in(said, "x-amz-version-id");
  auto item = version.empty() ? name : name + "?versionId=" + version;
  written[item] = std::move(bytes);
  return item;
}

/// The ids of the pages on running nodes, and the keys of those in the store.
static std::set<std::string> all_pages(virtual_cluster& cluster) {
  std::set<std::string> all;
  for (const auto& name : damage_world::stores)
    if (const auto store = cluster.runs(name) ? cluster.pages(name) : nullptr)
      if (const auto held = store->pages_after("", 1000))
        for (const auto& one : *held)
          all.insert(one.page);
  for (const auto& [key, bytes] : cluster.store().objects)
    if (key.find("/pages/") != std::string::npos) all.insert(key);
  return all;
}

std::string damage_world::put(const std::string& bucket, const std::string& key, std::size_t size) {
  const auto before = all_pages(cluster);
  const auto bytes = random_bytes(size);
  auto item = note(bucket + "/" + key, insist("PUT", bucket + "/" + key, bytes), bytes);
  auto& added = pages_[item] = all_pages(cluster);
  std::erase_if(added, [&](const auto& page) { return before.contains(page); });
  return item;
}

std::string damage_world::put_as_upload(const std::string& bucket, const std::string& key,
                                        std::size_t size) {
  const auto name = bucket + "/" + key, bytes = random_bytes(size);
  const auto begun = insist("POST", name + "?uploads=").body;
  const auto start = begun.find("<UploadId>") + 10;
  const auto id = "uploadId=" + begun.substr(start, begun.find('<', start) - start);
  const auto part = insist("PUT", fmt::format("{}?partNumber=1&{}", name, id), bytes);
  return note(name,
              insist("POST", name + "?" + id,
                     "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" +
                         header_in(part, "ETag") + "</ETag></Part></CompleteMultipartUpload>"),
              bytes);
}

void damage_world::remove(const std::string& name) {
  insist("DELETE", name);
  written.erase(name);
}

void damage_world::patch(const std::string& path, std::uint64_t offset, std::size_t size) {
  virtual_mount mount(cluster, fmt::format("client-{}", random()));
  mount.client.uid = 0;
  auto file = await_in(cluster, mount.client.mount("home"));
  file = await_in(cluster, mount.client.look_up(file, path));
  const auto bytes = random_bytes(size);
  await_in(cluster, mount.client.write(file, offset, bytes));
  await_in(cluster, mount.client.unmount());
  auto& contents = written.at("home/" + path);
  contents.resize(std::max<std::size_t>(contents.size(), offset + size));
  contents.replace(offset, size, bytes);
}

void damage_world::split(const std::string& bucket, const std::string& key) {
  v1::LayoutOrder wish;
  wish.set_action(v1::LayoutOrder::SPLIT);
  wish.set_bucket(bucket);
  wish.set_key(key);
  const auto before = cluster.layout().partitions_size();
  await("the order to split", [&] { return cluster.order(any_server(), wish).refusal().empty(); });
  await("the split", [&] {
    const auto map = cluster.layout();
    return map.partitions_size() > before && !map.has_handover();
  });
}

void damage_world::lose_node(const node_id& name) {
  cluster.replace_disk(name);
  cluster.start(name);
}

void damage_world::lose_second_disk(const node_id& name) {
  cluster.mounts(name).pull(second_disk_of(name));
  cluster.time().events().after(
      8s, [this, name] { cluster.mounts(name).replace(second_disk_of(name)); });
}

void damage_world::erase_pages(const std::string& name) {
  for (const auto& page : pages_.at(name))
    if (cluster.store().objects.erase(page) == 0)
      for (const auto& node : stores)
        if (const auto store = cluster.runs(node) ? cluster.pages(node) : nullptr)
          static_cast<void>(store->free(page, 1));
}

void damage_world::set_all_clocks(std::chrono::milliseconds ahead) {
  for (const auto& name : cluster.nodes())
    cluster.set_clock(name, ahead);
}

DamageReport damage_world::order(DamageOrder::Action action, const std::string& bucket,
                                 bool is_deep) {
  DamageOrder wish;
  wish.set_action(action);
  wish.set_bucket(bucket);
  wish.set_deep(is_deep);
  wish.set_request(random());
  DamageReport all, silence;
  silence.set_for_now(true);
  for (const auto end = cluster.time().now() + 120s;;) {
    const auto through = any_server();
    const auto page = wait_for_callback<DamageReport>(cluster, [&](auto done) {
      order_role(cluster, cluster.roles(through).find<damage::desk_actor>("scrub manager"), wish,
                 silence, std::function<void(const DamageReport&)>(done));
    });
    if ((page.for_now() || page.running()) && cluster.time().now() < end) {
      cluster.time().run_for(250ms);
      continue;
    }
    all.clear_scrubs();
    all.clear_counts();
    all.MergeFrom(page);
    if (page.next().empty()) return all;
    wish.set_after(page.next());
  }
}

damage::Scrub damage_world::scrub(const std::string& bucket, bool is_deep) {
  if (const auto begun = order(DamageOrder::SCRUB, bucket, is_deep); !begun.refusal().empty())
    throw std::runtime_error(begun.refusal());
  damage::Scrub ended;
  await("the scrub", [&] {
    const auto report = order(DamageOrder::STATUS);
    for (const auto& one : report.scrubs())
      if (one.bucket() == bucket) ended = one;
    return ended.progress().done();
  });
  return ended;
}

item_names damage_world::listed() {
  const auto report = order(DamageOrder::LIST);
  if (!report.refusal().empty()) throw std::runtime_error(report.refusal());
  item_names names;
  for (const auto& one : report.losses())
    names.insert(one.bucket() + "/" + damage::name_of(one) +
                 (one.version() != 0 ? "?versionId=" + s3::show_version(one.version()) : ""));
  return names;
}

item_names damage_world::unreadable(std::vector<std::string>* wrong) {
  item_names names;
  for (const auto& [name, bytes] : written) {
    const auto said = get(name);
    if (said.status == 200 && said.body == bytes) continue;
    names.insert(name);
    // A response that has begun can only be cut.
    const auto is_cut = said.status == 0 || (said.status == 200 && bytes.starts_with(said.body));
    if (wrong != nullptr && said.status != 500 && !is_cut)
      wrong->push_back(fmt::format("GET {} answers {} without its bytes", name, said.status));
  }
  return names;
}

v1::ClusterFacts damage_world::facts() {
  node_id leader;
  await("a leader", [&] { return !(leader = cluster.leader_of(0)).empty(); });
  const auto status = cluster.status(leader);
  return std::ranges::find(status.replicas(), 0U, &v1::ReplicaStatus::partition)->facts();
}

void damage_world::await(const std::string& what, const std::function<bool()>& holds) {
  for (const auto end = cluster.time().now() + 180s; !holds(); cluster.time().run_for(250ms))
    if (cluster.time().now() >= end) throw std::runtime_error("waited in vain for " + what);
}

void damage_world::settle() {
  for (const auto& name : cluster.nodes())
    if (!cluster.runs(name)) cluster.start(name);
  if (!cluster.wait_until_ready(90s)) throw std::runtime_error("the nodes do not become ready");
  await("repair", [&] {
    return std::ranges::all_of(stores, [&](const node_id& name) {
      const auto pages = cluster.status(name).storage();
      return pages.lacking() == pages.unrepairable() && pages.uncompared().empty() &&
             std::ranges::count(pages.disks(), "away", &v1::DiskStatus::state) == 0;
    });
  });
}

}  // namespace dunlin::testkit
