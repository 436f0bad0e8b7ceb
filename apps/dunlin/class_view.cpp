#include "apps/dunlin/class_view.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/cluster_view/room_view.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::commands {
namespace {

using classes::ClassReport;

std::string class_table(const ClassReport& report) {
  constexpr auto row = "{:<20} {:<10} {:>8} {:>10}  {}\n";
  auto text = fmt::format(row, "CLASS", "STATE", "SURVIVES", "ON DISK", "PROTECTION");
  for (const auto& one : report.classes())
    text += fmt::format(
        row, one.name() + (one.is_default() ? " (default)" : ""),
        one.external() && one.state() != "unreadable" ? "-" : one.state(),
        one.external() ? "-"
                       : fmt::format("{} of {}", std::max(one.tolerates_now(), 0), one.tolerates()),
        one.external() ? "-" : amount(one.raw_bytes()), one.description());
  text += "SURVIVES counts only a class's data. `dunlin status` says how many nodes may fail.\n";
  for (const auto& one : report.classes())
    for (const auto& name : one.storage_classes())
      text += fmt::format("{} objects go to {}, unless their bucket maps {}.\n", name, one.name(),
                          name);
  text +=
      "An S3 storage class that nothing maps is stored like STANDARD: see `dunlin class map`.\n";
  for (const auto& one : report.promises()) {
    text += fmt::format("quotas promise {} in {}, which is {:.0f} % of its capacity; {} are used",
                        amount(one.quota_bytes()), one.class_name(), 100 * (1 + one.factor()),
                        amount(one.used_bytes()));
    if (one.has_proposed_factor())
      text += fmt::format(", which would allow objects.oversubscription = {:.1f}",
                          one.proposed_factor());
    text += "\n";
  }
  return text;
}

std::string wishes_text(const ClassReport& report) {
  const auto& policy = report.policy();
  const auto metadata_tolerates = report.metadata_copies() / 2;
  std::string text = "wanted:\n", weaker;
  const auto add = [&](std::string_view name, const std::string& value) {
    text += fmt::format("  {:<12} {}\n", name, value);
  };
  const auto add_tier = [&](const v1::ProtectionPolicy::Tier& tier, const char* origin) {
    const auto of = std::ranges::find(report.classes(), tier.class_name(), &v1::ClassState::name);
    const auto exists = of != report.classes().end();
    add(tier.storage_class(), tier.class_name() + ": " +
                                  (exists ? of->description() : "there is no such class") + origin);
    if (exists && of->tolerates() > metadata_tolerates)
      weaker = fmt::format(
          "the metadata are the weaker part: the data survive {} lost nodes, the metadata only "
          "{}\n",
          of->tolerates(), metadata_tolerates);
  };
  for (const auto& tier : policy.tiers())
    add_tier(tier, "");
  for (const auto& tier : report.inherited())
    add_tier(tier, " (by the cluster's mapping)");
  add("metadata",
      fmt::format("{} copies (now {})", policy.metadata_copies(), report.metadata_copies()));
  if (report.pinning() != ClassReport::NO_LABELS) add("pinned to", pinning_text(report));
  if (policy.page_bytes() > 0) add("page size", topology::show_size(policy.page_bytes()));
  if (policy.device() != v1::Placement::ANY)
    add("device", policy.device() == v1::Placement::SSD ? "ssd" : "hdd");
  if (policy.has_cache_ms())
    add("cache time", topology::show_duration(std::chrono::milliseconds(policy.cache_ms())));
  for (const auto& [name, ms] :
       {std::pair("read goal", policy.read_goal_ms()), {"write goal", policy.write_goal_ms()}})
    if (ms > 0) add(name, "99 % within " + topology::show_duration(std::chrono::milliseconds(ms)));
  if (policy.spills()) add("spill", "writes go to the default class while a store fails");
  return text + weaker;
}

std::string shares_text(const ClassReport& report) {
  std::string text = report.shares().empty() ? "actual: the bucket holds no data\n" : "actual:\n";
  for (const auto& one : report.shares()) {
    text += fmt::format("  {:>10}  {}{}", amount(one.bytes()),
                        one.class_name().empty() ? "" : one.class_name() + ": ", one.protection());
    const auto of = std::ranges::find(report.classes(), one.class_name(), &v1::ClassState::name);
    if (of != report.classes().end() && of->state() == "degraded") text += ", degraded";
    if (one.pending_bytes() > 0) text += fmt::format(", {} must move", amount(one.pending_bytes()));
    if (one.unreadable_bytes() > 0)
      text += fmt::format(", {} cannot be read now", amount(one.unreadable_bytes()));
    text += "\n";
  }
  return text;
}

std::string needed_space_text(const ClassReport& report) {
  std::string text;
  for (const auto& one : report.classes()) {
    const auto needed = report.needed_bytes().find(one.name());
    if (needed == report.needed_bytes().end()) continue;
    text += fmt::format("space: the move needs {} on the disks of {}", amount(needed->second),
                        one.name());
    if (one.has_background_room()) {
      text += fmt::format(", which have {} for it", amount(one.background_room()));
      if (needed->second > one.background_room())
        text += "; it will pause until old copies are freed or disks are added";
    }
    text += "\n";
  }
  return text;
}

}  // namespace

void add_page(ClassReport& all, ClassReport page) {
  for (const auto& earlier : all.shares()) {
    auto& shares = *page.mutable_shares();
    const auto same = std::ranges::find_if(shares, [&](const auto& one) {
      return one.class_name() == earlier.class_name() && one.protection() == earlier.protection();
    });
    if (same == shares.end()) {
      *shares.Add() = earlier;
      continue;
    }
    same->set_bytes(same->bytes() + earlier.bytes());
    same->set_pending_bytes(same->pending_bytes() + earlier.pending_bytes());
    same->set_unreadable_bytes(same->unreadable_bytes() + earlier.unreadable_bytes());
  }
  for (const auto& [name, bytes] : all.needed_bytes())
    (*page.mutable_needed_bytes())[name] += bytes;
  all = std::move(page);
}

std::uint64_t pending_bytes(const ClassReport& report) {
  std::uint64_t sum = 0;
  for (const auto& one : report.shares())
    sum += one.pending_bytes();
  return sum;
}

std::string class_report_text(const ClassReport& report) {
  if (report.has_policy())
    return wishes_text(report) + shares_text(report) + needed_space_text(report);
  if (!report.classes().empty()) return class_table(report);
  const auto& audit = report.audit();
  auto text = report.has_audit()
                  ? fmt::format("{} pages are in the store, {} of them unknown; {} are missing\n",
                                audit.stored(), audit.unknown(), audit.missing())
                  : "";
  for (const auto& line : report.has_audit() ? audit.examples() : report.changes())
    text += line + "\n";
  return text;
}

std::string pinning_text(const ClassReport& report) {
  return fmt::format(
      "{}{}", fmt::join(report.labels(), ", "),
      report.pinning() == ClassReport::PINNED ? ", with the metadata"
      : report.pinning() == ClassReport::MOVING
          ? "; the metadata must still move"
          : ", but NOT the metadata and small objects: too few database nodes have these labels");
}

}  // namespace dunlin::commands
