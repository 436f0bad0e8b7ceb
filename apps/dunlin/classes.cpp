// dunlin class, dunlin store and dunlin policy (docs/durability.md).
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>
#include <thread>

#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/class_view.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/order_client.hpp"
#include "apps/dunlin/store_words.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/monotonic.hpp"
#include "runtime/topology/class_rules.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::commands {
namespace {

using classes::ClassOrder;
using classes::ClassReport;

struct class_words {
  CLI::App* command = nullptr;
  std::shared_ptr<std::string> file;
  ClassOrder order;
  bool as_json = false, waits = false;

  template <class Value = std::string>
  CLI::Option* option(const char* name, const char* about,
                      const std::type_identity_t<std::function<void(const Value&)>>& take) const {
    return command->add_option_function<Value>(name, take, about);
  }
};

ClassReport give_class_order(const order_client& client, ClassOrder order) {
  const auto call_after = [&](const std::string& cursor) {
    order.set_after(cursor);
    return order_call("/v1/classes", order);
  };
  ClassReport all;
  client.each_page<ClassReport>(call_after, std::chrono::seconds(20),
                                [&](ClassReport& page) { add_page(all, std::move(page)); });
  return all;
}

/// Each look reads all rows of the bucket, so the pauses grow with it.
ClassReport await_policy(const order_client& client, const ClassOrder& order) {
  for (std::string shown;;) {
    const auto began = monotonic_now();
    auto report = give_class_order(client, order);
    const auto pending = pending_bytes(report);
    if (!report.refusal().empty() ||
        (pending == 0 && report.pinning() != ClassReport::MOVING &&
         report.metadata_copies() >= report.policy().metadata_copies()))
      return report;
    const auto line = pending > 0
                          ? fmt::format("{} MiB must still move\n", ((pending - 1) >> 20U) + 1)
                          : "the metadata are being copied\n";
    if (std::exchange(shown, line) != line) std::cerr << line;
    std::this_thread::sleep_for(std::chrono::milliseconds(500) + (4 * (monotonic_now() - began)));
  }
}

int run_class_order(const class_words& words, order_client& client) {
  client.prefer_access_nodes();
  auto order = words.order;
  if (order.definition().has_store() &&
      !take_store_keys(*order.mutable_definition()->mutable_store(), *order.mutable_secret_key()))
    return failed;
  auto report = give_class_order(client, order);
  if (report.refusal().empty() && (order.action() == ClassOrder::SET || words.waits)) {
    order.set_action(ClassOrder::SHOW);
    if (!order.only_plan()) order.clear_policy();
    report = words.waits ? await_policy(client, order) : give_class_order(client, order);
  }
  if (!report.refusal().empty()) return complain(report.refusal());
  std::cout << (words.as_json ? boost::json::serialize(assembly::to_object(report)) + "\n"
                              : class_report_text(report));
  if (order.only_plan() && !words.as_json)
    std::cout << "nothing was done; what moves is stored again by the next backup, and a history "
                 "keeps both forms\n";
  return report.audit().missing() > 0 ? failed : done;
}

class_words& add_class_command(CLI::App& parent, action& chosen, const char* name,
                               ClassOrder::Action what, const char* about) {
  const auto words = std::make_shared<class_words>();
  auto& command = *(words->command = parent.add_subcommand(name, about));
  parent.require_subcommand(1);
  words->order.set_action(what);
  words->file = file_argument(command);
  if (what == ClassOrder::SHOW || what == ClassOrder::SET) {
    command.add_option("BUCKET", *words->order.mutable_bucket(), "its name")->required();
    command.add_flag("--wait", words->waits, "show the progress until the policy is met");
  } else if (what != ClassOrder::LIST && what != ClassOrder::MAP &&
             parent.get_parent() != nullptr) {
    command.add_option("NAME", *words->order.mutable_name(), "of the class")->required();
  }
  command.add_flag("--json", words->as_json, "print one JSON object");
  on_command(command, chosen, [words] {
    return with_client(*words->file, std::bind_front(run_class_order, *words));
  });
  return *words;
}

void take_definition(class_words& words) {
  auto& made = *words.order.mutable_definition();
  words
      .option<std::uint32_t>("--copies", "keep this many copies",
                             [&](auto count) { made.set_copies(count); })
      ->check(CLI::Range(1, 9));
  words
      .option("--code", "data and parity fragments, such as 4+2",
              [&](const auto& text) {
                topology::class_settings read;
                if (!topology::read_code(text, read))
                  throw CLI::ValidationError("--code", "write for example 4+2");
                made.set_data(read.data);
                made.set_parity(read.parity);
              })
      ->excludes("--copies");
  words
      .option("--domain", "what may fail as a whole (default: host)",
              [&](const auto& word) {
                if (word != "host")
                  made.set_domain(word == "rack" ? v1::StorageClass::RACK : v1::StorageClass::ZONE);
              })
      ->check(CLI::IsMember({"host", "rack", "zone"}));
  words
      .option<std::uint32_t>("--per-domain",
                             "copies or fragments that may share a domain (default: 1)",
                             [&](auto count) { made.set_per_domain(count); })
      ->check(CLI::Range(1, 8));
  words
      .option<std::vector<std::string>>(
          "--labels", "use only nodes with all of these, such as cold,zone=east",
          [&](const auto& all) { made.mutable_labels()->Assign(all.begin(), all.end()); })
      ->delimiter(',')
      ->allow_extra_args(false);
  words
      .option<std::uint32_t>("--sets",
                             "groups of nodes over which its pages are spread (default: 32)",
                             [&](auto count) { made.set_sets(count); })
      ->check(CLI::Range(1, 256));
}

void take_store(class_words& words) {
  take_store_address(*words.command, *words.order.mutable_definition()->mutable_store(),
                     [&] { words.order.set_insecure(true); });
  words.command->add_flag_callback(
      "--force", [&] { words.order.set_action(ClassOrder::ADD_UNCHECKED); },
      "change the URL even if pages are missing at the new address");
}

std::uint32_t goal_ms(const std::string& option, const std::string& text) {
  if (text == "none") return 0;
  const auto time = topology::parse_duration(text);
  if (!time || time->count() < 1 || *time > classes::goal_max)
    throw CLI::ValidationError(option, "write a time from 1ms to 1h, or none");
  return static_cast<std::uint32_t>(time->count());
}

void add_tier(v1::ProtectionPolicy& policy, const std::string& storage_class,
              const std::string& name) {
  auto& tier = *policy.add_tiers();
  tier.set_storage_class(storage_class);
  if (name != "default") tier.set_class_name(name);
}

CLI::Option* take_tiers(class_words& words, const char* option, const char* about) {
  auto& policy = *words.order.mutable_policy();
  return words.option<std::vector<std::string>>(option, about, [&policy, option](const auto& all) {
    for (const auto& one : all) {
      const auto sign = one.find('=');
      if (sign == std::string::npos)
        throw CLI::ValidationError(option, "write for example STANDARD_IA=cold");
      add_tier(policy, one.substr(0, sign), one.substr(sign + 1));
    }
  });
}

void take_policy(class_words& words) {
  auto& policy = *words.order.mutable_policy();
  words.option("--class", "the class of files and of STANDARD objects, or default",
               [&](const auto& name) { add_tier(policy, "STANDARD", name); });
  take_tiers(words, "--tier",
             "the class of another S3 storage class, such as STANDARD_IA=cold; with STANDARD_IA= "
             "the bucket follows the cluster's mapping")
      ->allow_extra_args(false);
  words.option(
      "--page-size", "of new pages or fragments: 64KiB to 4MiB, or default", [&](const auto& text) {
        const auto bytes = text == "default" ? 0 : topology::parse_size(text).value_or(UINT64_MAX);
        if (bytes > UINT32_MAX) throw CLI::ValidationError("--page-size", "write for example 1MiB");
        policy.set_page_bytes(bytes);
      });
  words.option("--cache-time", "how old cached metadata may be, such as 0s or 200ms, or default",
               [&](const auto& text) {
                 const auto time = text == "default" ? std::chrono::milliseconds(-1)
                                                     : topology::parse_duration(text);
                 if (!time) throw CLI::ValidationError("--cache-time", "write for example 200ms");
                 policy.set_cache_ms(time->count());
               });
  words.option("--read-goal", "warn unless 99 % of reads are this quick, such as 50ms, or none",
               [&](const auto& text) { policy.set_read_goal_ms(goal_ms("--read-goal", text)); });
  words.option("--write-goal", "the same for writes",
               [&](const auto& text) { policy.set_write_goal_ms(goal_ms("--write-goal", text)); });
  words
      .option("--device", "the kind of disk for its pages",
              [&](const auto& word) {
                policy.set_device(word == "ssd" ? v1::Placement::SSD : v1::Placement::HDD);
                if (word == "any") policy.set_device(v1::Placement::ANY);
              })
      ->check(CLI::IsMember({"any", "ssd", "hdd"}));
  words.option<std::uint32_t>("--metadata-copies",
                              "voters of its partitions; 0 means metadata.replicas",
                              [&](auto count) { policy.set_metadata_copies(count); });
  words
      .option("--spill", "write to the default class while its external store fails",
              [&](const auto& word) { policy.set_spills(word == "on"); })
      ->check(CLI::IsMember({"on", "off"}));
  words.command
      ->add_flag_callback(
          "--plan", [&] { words.order.set_only_plan(true); },
          "only check it, and count what would move")
      ->excludes("--wait");
}

}  // namespace

void add_classes(CLI::App& app, action& chosen) {
  auto& all = *app.add_subcommand(
      "class", "Define storage classes: copies or erasure codes (docs/durability.md).");
  take_definition(add_class_command(all, chosen, "add", ClassOrder::ADD,
                                    "Add a class of copies or of an erasure code."));
  add_class_command(all, chosen, "list", ClassOrder::LIST,
                    "List the classes, their health, and what quotas promise.");
  add_class_command(all, chosen, "default", ClassOrder::MAKE_DEFAULT,
                    "Choose the class of all buckets that name none. Their data move.");
  take_tiers(add_class_command(all, chosen, "map", ClassOrder::MAP,
                               "Choose the classes of S3's colder storage classes, for all buckets "
                               "that do not map them. Their data move."),
             "MAPPING", "such as GLACIER=cold; with GLACIER= it is stored like STANDARD")
      ->required();
  add_class_command(all, chosen, "remove", ClassOrder::REMOVE,
                    "Remove a class or a store that no policy names.");
  auto& stores = *app.add_subcommand("store", "Use another S3 store as a storage class.");
  take_store(add_class_command(
      stores, chosen, "add", ClassOrder::ADD,
      "Add a store, or change its keys or its URL. The keys are in DUNLIN_STORE_ACCESS_KEY and "
      "DUNLIN_STORE_SECRET_KEY."));
  add_class_command(
      stores, chosen, "claim", ClassOrder::CLAIM,
      "Let only this cluster delete the store's pages, after all its nodes have moved "
      "to other addresses. Never run it on a copy of a cluster.");
  add_class_command(stores, chosen, "audit", ClassOrder::AUDIT,
                    "Report missing and unknown pages. It deletes nothing.");
  add_class_command(
      app, chosen, "claim", ClassOrder::CLAIM,
      "Resume outgoing work and claim all stores, after all nodes have moved to other addresses. "
      "Never run it on a copy of a cluster.");
  auto& policies = *app.add_subcommand("policy", "Choose how a bucket's data are protected.");
  add_class_command(policies, chosen, "show", ClassOrder::SHOW,
                    "Compare the wanted protection with the actual one.");
  take_policy(
      add_class_command(policies, chosen, "set", ClassOrder::SET,
                        "Change the given parts of a policy. Data move in the background."));
}

}  // namespace dunlin::commands
