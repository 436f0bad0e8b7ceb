#include "tests/trials/kms_workload.hpp"

#include "messages/kms/desk.hpp"
#include "runtime/topology/kms_keys.hpp"
#include "tests/trials/regions/standby_world.hpp"
#include "tests/trials/role_orders.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

namespace {

using kms::KeyOrder;
using kms::KeyReport;

constexpr auto kms_bucket = "/kms", rotated_key = "rotated", toggled_key = "toggled";
constexpr auto sse_header = "x-amz-server-side-encryption";
constexpr auto key_id_header = "x-amz-server-side-encryption-aws-kms-key-id";
/// Covers the drift of a node's timers.
constexpr auto kms_slack = 500ms;

void give_key_order(virtual_cluster& in, const node_id& through, KeyOrder::Action action,
                    const std::string& name, const std::string& tenant,
                    const std::function<void(const KeyReport&)>& done) {
  KeyOrder order;
  order.set_action(action);
  order.set_key_name(name);
  order.set_tenant(tenant);
  const auto manager =
      in.runs(through) ? in.roles(through).find<kms::desk_actor>("key manager") : kms::desk_actor();
  order_role<KeyReport>(in, manager, order, {}, done);
}

const topology::kms_settings& kms_settings_of(const virtual_cluster& cluster) {
  return cluster.topology().options.sections.get<topology::kms_settings>();
}

}  // namespace

KeyReport order_key(virtual_cluster& in, const node_id& through, KeyOrder::Action action,
                    const std::string& name, const std::string& tenant) {
  return wait_for_callback<KeyReport>(
      in, [&](const auto& done) { give_key_order(in, through, action, name, tenant, done); });
}

kms_workload::kms_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() + 7070) {}

void kms_workload::begin() {
  const auto node = cluster_.access_nodes().front();
  for (const auto* name : {rotated_key, toggled_key})
    if (const auto said = order_key(cluster_, node, KeyOrder::CREATE, name);
        !said.refusal().empty())
      return mistakes_.push_back("creating a key: " + said.refusal());
  auto made = cluster_.call(node, "PUT", kms_bucket);
  if (made.status == 200)
    made = cluster_.call(node, "PUT", kms_bucket, "encryption=", kms_rule(rotated_key, true));
  if (made.status != 200) return wrong({kms_bucket}, "setting up", made);
  // Until then a node may not know the bucket's rule.
  const auto unsure = cluster_.topology().options.caches.at("bucket").staleness_max + kms_slack;
  open_ = 3;
  cluster_.time().events().after(unsure, [this] {
    act();
    act();
    manage();
    if (!kms_settings_of(cluster_).address.empty()) strike();
  });
}

void kms_workload::stop() {
  stopped_ = true;
  cluster_.store().vault.trouble = virtual_vault::fault::none;
  vault_ = {phase::usable, cluster_.time().now()};
}

void kms_workload::after(std::uint64_t ms_max, void (kms_workload::*step)()) {
  cluster_.time().events().after(std::chrono::milliseconds(random_() % ms_max),
                                 [this, step] { (this->*step)(); });
}

void kms_workload::strike() {
  using enum virtual_vault::fault;
  if (stopped_) return;
  auto& trouble = cluster_.store().vault.trouble;
  trouble = trouble != none ? none : random_() % 2 == 0 ? sealed : hangs;
  vault_ = {phase::usable, cluster_.time().now()};
  if (trouble != none)
    vault_ = {phase::unusable, vault_.from + kms_settings_of(cluster_).cache_time + kms_slack};
  after(trouble == none ? 12'000 : 6'000, &kms_workload::strike);
}

void kms_workload::manage() {
  if (stopped_) {
    --open_;
    return;
  }
  const auto rotates = random_() % 4 == 0;
  const auto disables = toggled_.is == phase::usable;
  if (!rotates) toggled_ = {phase::in_doubt, cluster_.time().now()};
  const auto toggle = disables ? KeyOrder::DISABLE : KeyOrder::ENABLE;
  give_key_order(cluster_, cluster_.any_access_node(random_), rotates ? KeyOrder::ROTATE : toggle,
                 rotates ? rotated_key : toggled_key, "",
                 [this, rotates, disables](const KeyReport& said) {
                   if (!rotates && said.refusal().empty())
                     toggled_ = {disables ? phase::unusable : phase::usable,
                                 cluster_.time().now() + kms_slack};
                   after(7'000, &kms_workload::manage);
                 });
}

void kms_workload::act() {
  if (stopped_) {
    --open_;
    return;
  }
  const auto choice = ledger_.empty() ? 0 : random_() % 6;
  const auto old = ledger_.empty() ? object() : ledger_[random_() % ledger_.size()];
  if (choice >= 3) return send("GET", old, old.key == toggled_key, {});
  object made{fmt::format("{}/{}", kms_bucket, ++written_), old.body, rotated_key};
  std::vector<http::header> headers;
  if (random_() % 2 == 0) {
    made.key = toggled_key;
    headers = {{sse_header, "aws:kms"},
               {key_id_header, toggled_key},
               {"x-amz-server-side-encryption-bucket-key-enabled", "false"}};
  }
  if (choice == 2) {
    headers.push_back({"x-amz-copy-source", old.path});
    return send("COPY", made, made.key == toggled_key || old.key == toggled_key, headers);
  }
  made.body = made.path;
  made.body.resize(20 + random_() % 3000, '.');
  send("PUT", made, made.key == toggled_key, headers);
}

void kms_workload::send(const std::string& method, const object& about, bool uses_toggled_key,
                        std::vector<http::header> headers) {
  const auto judge = [this, method, about, uses_toggled_key, key = toggled_, vault = vault_,
                      sent = cluster_.time().now()](const answer& seen) {
    const auto key_was = key == toggled_ && sent >= key.from ? key.is : phase::in_doubt;
    if (seen.status == 200) {
      if (uses_toggled_key && key_was == phase::unusable)
        wrong(about, method + " with a disabled key", seen);
      if (vault == vault_ && vault.is == phase::unusable && sent >= vault.from)
        wrong(about, method + " long after Vault has failed", seen);
      judge_success(method, about, seen);
    } else if (seen.body.find("KMS.DisabledException") != std::string::npos) {
      if (!uses_toggled_key || key_was == phase::usable)
        wrong(about, method + " with an enabled key", seen);
    } else if (seen.body.find("<Code>KMS.") != std::string::npos) {
      wrong(about, method, seen);
    }
    after(900, &kms_workload::act);
  };
  cluster_.send(cluster_.any_access_node(random_), method == "GET" ? "GET" : "PUT", about.path, "",
                method == "PUT" ? about.body : "", judge, std::move(headers));
}

void kms_workload::judge_success(const std::string& method, const object& about,
                                 const answer& seen) {
  if (header_of(seen, sse_header) != "aws:kms" ||
      !header_of(seen, key_id_header).ends_with(":key/" + about.key))
    return wrong(about, method + " without its key", seen);
  if (method != "GET")
    ledger_.push_back(about);
  else if (seen.body != about.body)
    wrong(about, "GET with other bytes", {seen.status});
}

void kms_workload::read_all() {
  const auto node = cluster_.access_nodes().front();
  if (const auto said = order_key(cluster_, node, KeyOrder::ENABLE, toggled_key);
      !said.refusal().empty())
    mistakes_.push_back("enabling a key: " + said.refusal());
  for (const auto& one : std::vector(ledger_)) {
    const auto seen = cluster_.call(cluster_.any_access_node(random_), "GET", one.path);
    if (seen.status == 200)
      judge_success("GET", one, seen);
    else
      wrong(one, "the last GET", seen);
  }
}

void kms_workload::wrong(const object& about, const std::string& what, const answer& seen) {
  mistakes_.push_back(fmt::format("{}: {} answered {} {}", about.path, what, seen.status,
                                  seen.status == 200 ? "" : seen.body.substr(0, 300)));
}

}  // namespace dunlin::testkit
