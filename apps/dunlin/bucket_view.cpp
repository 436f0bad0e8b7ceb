#include "apps/dunlin/bucket_view.hpp"

#include "apps/cluster_view/room_view.hpp"
#include "apps/dunlin/access_words.hpp"
#include "apps/dunlin/card.hpp"
#include "apps/dunlin/tenant_line.hpp"
#include "messages/account.hpp"
#include "messages/files/protocol.hpp"

#include <fmt/format.h>

#include <iostream>

namespace dunlin::commands {

namespace {

using files::BucketOrder;
using files::BucketReport;

std::string export_text(const BucketReport::Bucket& bucket) {
  const auto& set = bucket.files();
  if (!bucket.region().empty()) return "bucket";  // this region does not know its kind
  if (!bucket.has_files()) return "object bucket";
  if (set.restoring()) return "closed until its restore is finished";
  if (set.conversion() != files::FileSettings::DONE)
    return "closed until `dunlin bucket convert` is finished";
  if (set.clients().empty() && set.has_withheld())
    return "closed to NFS, because " + set.withheld().reason();
  if (set.clients().empty()) return "closed to NFS; open it with `dunlin bucket export`";
  return rules_text(set) + uploads_text(set);
}

std::string size_text(const bucket_sizes& known, const std::string& bucket) {
  const auto found = known.find(bucket);
  if (found == known.end()) return {};
  const auto& size = found->second;
  return fmt::format("; {} in {} object{}{}", amount(size.bytes()), size.objects(),
                     size.objects() == 1 ? "" : "s", size.exact() ? "" : " (being counted)");
}

std::string mount_text(const BucketReport::Bucket& bucket) {
  if (bucket.addresses().empty())
    return bucket.account() == accounts::default_id
               ? "no node has an `nfs` address yet (docs/files.md)"
               : "the account has no endpoint with an `nfs` address yet (docs/tenants.md)";
  auto mount = mount_command(bucket.addresses(0), bucket.name());
  if (bucket.files().needs_tls()) mount.insert(mount.find("vers="), "xprtsec=tls,");
  return mount;
}

void show_description(const BucketOrder& order, const BucketReport& report) {
  const auto& bucket = report.buckets(0);
  std::cout << fmt::format(
      "class: {}\n", bucket.class_name().empty() ? "the cluster's default" : bucket.class_name());
  if (order.action() != BucketOrder::DESCRIBE) return;
  if (bucket.files().clients().empty() && bucket.files().has_uploads())
    std::cout << uploads_text(bucket.files()).substr(2) << "\n";
  if (bucket.addresses_size() > 1)
    std::cout << fmt::format("addresses: {}\n", fmt::join(bucket.addresses(), ", "));
  if (report.has_account_limits())
    std::cout << "\nThe operator allows this account:\n"
              << file_limits_text(report.account_limits());
}

void show_exports(const BucketOrder& order, const BucketReport& report, const bucket_sizes& known) {
  for (const auto& one : report.buckets()) {
    const auto spread =
        one.partitions() > 1 ? fmt::format("; in {} partitions", one.partitions()) : "";
    std::cout << fmt::format("{}: {}{}{}{}{}{}\n", one.name(), export_text(one),
                             one.encryption().empty() ? "" : "; encrypted with " + one.encryption(),
                             spread, one.tenant().empty() ? "" : "; of tenant " + one.tenant(),
                             one.region().empty() ? "" : "; in region " + one.region(),
                             size_text(known, one.name()));
    if ((order.has_files() || order.action() == BucketOrder::DESCRIBE) &&
        !one.files().clients().empty())
      std::cout << mount_text(one) << "\n";
  }
}

void show_tuning(const BucketOrder& order, const BucketReport& report) {
  const auto& set = report.buckets(0).files();
  std::cout << fmt::format(
      "stripes: {}\npatches: {}\nleaf-entries: {}\ncongestion-threshold: {}\nauto: {}\n",
      set.stripe_mib().empty() ? "1,4,16,64" : fmt::format("{}", fmt::join(set.stripe_mib(), ",")),
      set.patches() != 0 ? set.patches() : files::usual_patches, set.leaf_entries(),
      set.congestion_threshold() != 0 ? std::to_string(set.congestion_threshold())
                                      : "as in the topology file",
      set.auto_tune() ? "on" : "off");
  for (const auto& one : report.proposals())
    std::cout << fmt::format(
        "{} {} {}: {}\n", order.apply() ? "applied" : "proposed", one.setting(),
        one.value() == 0 ? "default" : std::to_string(one.value()), one.reason());
  if (report.proposals().empty()) std::cout << "the optimizer proposes no change\n";
}

void show_graphs(const BucketReport& report) {
  for (auto next = report.arrays().begin(); next != report.arrays().end();) {
    const auto first = next;
    std::set<std::string> leaves;
    std::set<std::uint32_t> pieces;
    for (; next != report.arrays().end() && next->directory() == first->directory(); ++next)
      for (int index = 0; index < next->leaves_size(); ++index)
        if (next->leaves(index) != "0" && leaves.insert(next->leaves(index)).second)
          pieces.insert(next->pieces(index));
    std::cout << fmt::format("inode {}: arrays {}, leaves {}, partitions {}\n", first->directory(),
                             next - first, leaves.size(), pieces.size());
  }
}

void show_transaction(const BucketReport::Transaction& one) {
  const auto is_open = one.state() == "prepared" || one.state() == "waiting";
  std::cout << one.id() << (one.operation().empty() ? "" : " ") << one.operation() << ": "
            << one.state();
  if (is_open) std::cout << fmt::format(" in shard {} for {} ms", one.shard(), one.age_ms());
  std::cout << (one.state() == "unknown" ? " (this bucket has no record of it)\n" : "\n");
}

void show_conversion_plan(const BucketReport& report) {
  for (const auto& one : report.obstacles())
    std::cout << one << "\n";
  if (report.obstacles().empty())
    std::cout << fmt::format("nothing prevents the conversion; objects: {}\n", report.objects());
  if (report.lost_checksums() > 0)
    std::cout << fmt::format("objects that lose their composite checksum: {}\n",
                             report.lost_checksums());
  if (report.open_uploads() > 0)
    std::cout << fmt::format("open uploads that could not become files: {}\n",
                             report.open_uploads());
  if (!report.obstacles().empty()) return;
  if (report.external_objects() > 0)
    std::cout << fmt::format("objects that stay in external stores: {}, with {} bytes\n",
                             report.external_objects(), report.external_bytes());
  for (const auto& one : report.consequences())
    std::cout << one << "\n";
}

}  // namespace

void show_bucket_report(const BucketOrder& order, const BucketReport& report,
                        const bucket_sizes& known) {
  static const std::map<BucketOrder::Action, const char*> nothing{
      {BucketOrder::LIST, "no file buckets"},
      {BucketOrder::LIST_ALL, "no buckets"},
      {BucketOrder::SESSIONS, "no NFS clients"},
      {BucketOrder::LOCKS, "no locks"},
      {BucketOrder::TRANSACTIONS, "no open or recovered transactions"},
      {BucketOrder::GRAPHS, "every directory has one leaf"}};
  if (order.action() == BucketOrder::TUNE) return show_tuning(order, report);
  if (order.only_plan() || !report.obstacles().empty()) return show_conversion_plan(report);
  show_exports(order, report, known);
  if (order.action() == BucketOrder::DESCRIBE || order.action() == BucketOrder::SET_CLASS)
    show_description(order, report);
  show_graphs(report);
  std::ranges::for_each(report.transactions(), show_transaction);
  for (const auto& one : report.clients())
    std::cout << fmt::format(
        "{} {} from {}, served by [{}], adoptions: {}{}{}\n", one.id(), one.owner(), one.address(),
        fmt::join(one.nodes(), ", "), one.adoptions(),
        one.callback_node().empty() ? "" : ", called through " + one.callback_node(),
        one.silent() ? ", silent" : "");
  for (const auto& one : report.locks())
    std::cout << (!one.delegation().empty()
                      ? fmt::format("inode {}: {} delegation of client {}\n", one.inode(),
                                    one.delegation(), one.client())
                      : fmt::format("inode {}, bytes {} to {}: {} lock of client {}\n", one.inode(),
                                    one.first(), one.last(), one.exclusive() ? "write" : "read",
                                    one.client()));
  auto listed = report;
  listed.clear_account_limits();
  if (listed.ByteSizeLong() == 0 && nothing.contains(order.action()))
    std::cout << nothing.at(order.action()) << "\n";
}

}  // namespace dunlin::commands
