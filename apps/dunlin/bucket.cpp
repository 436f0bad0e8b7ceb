// dunlin bucket: creates, lists and deletes buckets, and manages the exports of file buckets.
#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/access_words.hpp"
#include "apps/dunlin/bucket_contents.hpp"
#include "apps/dunlin/bucket_view.hpp"
#include "apps/dunlin/class_view.hpp"
#include "apps/dunlin/customer_client.hpp"
#include "apps/dunlin/follow.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/spellings.hpp"
#include "apps/dunlin/steward_line.hpp"
#include "messages/account.hpp"
#include "messages/files/shards.hpp"
#include "runtime/monotonic.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

using files::BucketOrder;
using files::BucketReport;

/// A new cluster elects its leaders within a few seconds.
constexpr std::chrono::seconds bucket_patience{10};

struct bucket_words {
  std::shared_ptr<std::string> file;
  BucketOrder::Action action{};
  std::string bucket, transaction, automatic, class_name, tenant, kms_key, region;
  std::vector<std::string> clients, security;
  std::uint32_t partitions = 1, patches = 0, leaf_entries = 0, threshold = 0;
  bool tls = false, only_plan = false, apply = false;
  std::vector<std::uint32_t> stripes;
  files::FileSettings access;
  bool files = false, closed = false, read_only = false, trust_root = false, as_json = false;
  bool only_files = false, encrypts = false;

  BucketOrder order() const {
    BucketOrder made;
    const auto lists_files = action == BucketOrder::LIST_ALL && only_files;
    made.set_action(lists_files ? BucketOrder::LIST : action);
    made.set_bucket(bucket);
    made.set_transaction(transaction);
    made.set_only_plan(only_plan);
    made.set_apply(apply);
    made.set_class_name(class_name);
    made.set_tenant(tenant);
    made.set_region(region);
    if (encrypts || !kms_key.empty()) made.set_encryption(kms_key.empty() ? "AES256" : "aws:kms");
    made.set_kms_key(kms_key);
    if (!automatic.empty())
      made.set_automatic(automatic == "on" ? BucketOrder::ON : BucketOrder::OFF);
    if (!files) return made;
    *made.mutable_files() = access;
    made.mutable_files()->set_patches(patches);
    made.mutable_files()->set_leaf_entries(leaf_entries);
    made.mutable_files()->set_congestion_threshold(threshold);
    made.mutable_files()->mutable_security()->Add(security.begin(), security.end());
    made.mutable_files()->set_needs_tls(tls);
    // The networks of nfs.clients are the operator's own, and only for a bucket without data.
    made.set_default_clients(
        action == BucketOrder::CREATE && clients.empty() && !closed &&
        (tenant.empty() || tenant == "default" || tenant == accounts::default_id));
    made.mutable_files()->mutable_clients()->Add(clients.begin(), clients.end());
    made.mutable_files()->mutable_stripe_mib()->Add(stripes.begin(), stripes.end());
    made.mutable_files()->set_read_only(read_only);
    made.mutable_files()->set_trust_root(trust_root);
    return made;
  }
};

/// Repeats the order until it has no further page or step.
BucketReport give_whole_order(const order_client& client, BucketOrder order) {
  const auto converts = order.action() == BucketOrder::CONVERT && !order.only_plan();
  BucketReport all;
  auto shown_at = monotonic_now();
  const auto call_after = [&](const std::string& cursor) {
    order.set_after(cursor);
    return order_call("/v1/buckets", order);
  };
  client.each_page<BucketReport>(call_after, bucket_patience, [&](BucketReport& page) {
    page.set_objects(all.objects() + (converts && order.after() != "LINKING" ? 0 : page.objects()));
    page.set_lost_checksums(all.lost_checksums() + page.lost_checksums());
    page.set_open_uploads(all.open_uploads() + page.open_uploads());
    page.set_external_objects(all.external_objects() + page.external_objects());
    page.set_external_bytes(all.external_bytes() + page.external_bytes());
    all.MergeFrom(page);
    if (converts && monotonic_now() - shown_at > std::chrono::seconds(10)) {
      std::cerr << fmt::format("objects converted so far: {}\n", all.objects());
      shown_at = monotonic_now();
    }
  });
  return all;
}

/// Cuts the shards into equal ranges. Returns why that has failed, or nothing.
std::string spread_bucket(const steward_line& steward, const bucket_words& words) {
  constexpr std::chrono::minutes split_patience{5};
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::SPLIT);
  order.set_bucket(words.bucket);
  // The highest cut comes first, so that the rows of other buckets move only once.
  for (auto cut = words.partitions - 1; cut > 0; --cut) {
    order.set_key(files::shard_key(cut * files::shard_count / words.partitions));
    auto report = steward.ask(order);
    const auto look = [&] {
      if (report.refusal().empty()) report = steward.ask({});
      return waiting_for{report.refusal().empty() ? report.handover() : ""};
    };
    if (!follow(look, {.timeout = split_patience, .prints = false}).empty())
      return "a split is still running; see `dunlin moves`";
    if (!report.refusal().empty()) return report.refusal();
  }
  return {};
}

/// Returns why it could not read them all.
std::string read_sizes(const order_client& client, bucket_sizes& into) {
  constexpr std::chrono::seconds patience{3};
  std::string refusal;
  const auto call_after = [](const std::string& cursor) {
    sizes::SizeRequest request;
    request.set_after(cursor);
    return order_call("/v1/sizes", request);
  };
  client.each_page<sizes::SizeReport>(call_after, patience, [&](sizes::SizeReport& page) {
    refusal = page.refusal();
    for (const auto& one : page.buckets())
      into[one.name()] = one;
  });
  return refusal;
}

void show_buckets_as_json(const BucketReport& report, const bucket_sizes& known) {
  auto all = assembly::to_object(report);
  for (int index = 0; index < report.buckets_size(); ++index)
    if (const auto size = known.find(report.buckets(index).name()); size != known.end())
      all.at("buckets").as_array().at(index).as_object()["size"] =
          assembly::to_object(size->second);
  std::cout << boost::json::serialize(all) << "\n";
}

void warn_of_half_pin(const order_client& client, const std::string& bucket) {
  classes::ClassOrder order;
  order.set_action(classes::ClassOrder::SHOW);
  order.set_bucket(bucket);
  if (const auto report =
          client.send<classes::ClassReport>(order_call("/v1/classes", order), bucket_patience);
      report.pinning() == classes::ClassReport::TOO_FEW_NODES)
    complain("its pages are pinned to " + pinning_text(report));
}

int run_bucket(const bucket_words& words, order_client& client) {
  auto order = words.order();
  if (client.instead && words.partitions > 1)
    return complain("only an operator can choose the partitions; a bucket also splits by itself");
  if (order.action() == BucketOrder::CREATE || order.action() == BucketOrder::CONVERT ||
      order.action() == BucketOrder::ENCRYPT)
    client.prefer_access_nodes();
  // A conversion stops all writes, so it begins only if its plan has found nothing.
  order.set_only_plan(words.action == BucketOrder::CONVERT);
  auto all = give_whole_order(client, order);
  if (order.only_plan() && !words.only_plan && all.refusal().empty() && all.obstacles().empty()) {
    if (all.objects() > 0 && !words.as_json) show_bucket_report(order, all);
    order.set_only_plan(false);
    all = give_whole_order(client, order);
  }
  if (!all.refusal().empty()) return complain(all.refusal());
  if (const auto why = spread_bucket({client}, words); !why.empty())
    return complain("the bucket exists, but in fewer partitions: " + why);
  if (words.partitions > 1) all.mutable_buckets(0)->set_partitions(words.partitions);
  if (order.action() == BucketOrder::CREATE && !words.class_name.empty() && !client.instead)
    warn_of_half_pin(client, words.bucket);
  bucket_sizes known;
  // The list itself needs only the root partition, so scripts still get it if the sizes fail.
  if (order.action() == BucketOrder::LIST_ALL)
    if (const auto why = read_sizes(client, known); !why.empty())
      complain("the sizes of the buckets are not shown: " + why);
  if (words.as_json)
    show_buckets_as_json(all, known);
  else
    show_bucket_report(order, all, known);
  if (!all.obstacles().empty()) return complain("the bucket cannot be converted, and is unchanged");
  return !words.transaction.empty() && all.transactions(0).state() == "unknown" ? failed : done;
}

void take_tuning_words(CLI::App& command, bucket_words& words) {
  words.files = true;
  command.add_flag("--apply", words.apply, "follow the proposals now");
  command.add_option("--auto", words.automatic, "follow future proposals without asking")
      ->check(CLI::IsMember({"on", "off"}));
  command.add_option("--patches", words.patches, "small writes in 1 MiB before they are merged")
      ->check(CLI::Range(2, 128));
  command
      .add_option("--leaf-entries", words.leaf_entries,
                  "entries above which a directory's leaf splits")
      ->check(CLI::Range(2, 1'000'000'000));
  command.add_option("--congestion-threshold", words.threshold, "replaces congestion.threshold")
      ->check(CLI::Range(2, 128));
}

void take_export_words(CLI::App& command, bucket_words& words) {
  const auto creates = words.action == BucketOrder::CREATE;
  words.files = !creates;
  auto* files =
      creates ? command.add_flag("--files", words.files, "create a file bucket") : nullptr;
  auto& who = *command.add_option_group("Clients");
  who.require_option(words.action == BucketOrder::EXPORT ? 1 : 0, 1);
  const auto* const about_clients =
      creates ? "networks that may mount it, such as 10.0.0.0/24,::1 (default: nfs.clients, but "
                "none for a tenant)"
              : "networks that may mount it, such as 10.0.0.0/24,::1";
  for (auto* option :
       {who.add_option("--clients", words.clients, about_clients)
            ->delimiter(',')
            ->allow_extra_args(false),
        who.add_flag("--closed", words.closed, "let no client mount it"),
        command.add_flag("--read-only", words.read_only, "refuse changes through NFS"),
        command.add_flag("--no-root-squash", words.trust_root,
                         "let a client's root user act as root"),
        command
            .add_option("--security", words.security,
                        "allowed flavors among sys,krb5,krb5i,krb5p (default: all)")
            ->delimiter(',')
            ->allow_extra_args(false),
        command.add_flag("--tls", words.tls, "admit only clients that use TLS"),
        size_option(command, "--stripes", words.stripes, "stripe sizes in MiB, such as 1,4,16,64")
            ->delimiter(',')
            ->allow_extra_args(false)})
    if (files) option->needs(files);
  take_access_words(command, words.access, files);
  if (creates)
    command.add_option("--partitions", words.partitions, "spread it over this many partitions")
        ->check(CLI::Range(1U, files::shard_count))
        ->needs(files);
}

void take_encryption_words(CLI::App& command, bucket_words& words) {
  auto* key = command.add_option("--kms-key", words.kms_key,
                                 "encrypt its files with this KMS key, instead of AES256");
  words.encrypts = words.action == BucketOrder::ENCRYPT;
  if (words.encrypts) return;
  key->needs("--files");
  command.add_flag("--encrypt", words.encrypts, "encrypt the contents of its files")
      ->needs("--files");
}

}  // namespace

void add_bucket(CLI::App& app, action& chosen) {
  auto& parent = *app.add_subcommand("bucket",
                                     "Create, list and delete buckets. File buckets can also be "
                                     "exported through NFS (docs/files.md). A customer gives the "
                                     "URL of an endpoint as FILE (docs/self-service.md).");
  parent.require_subcommand(1);
  const auto add = [&](const char* name, BucketOrder::Action what, const char* about) {
    auto& command = *parent.add_subcommand(name, about);
    const auto words = std::make_shared<bucket_words>();
    words->action = what;
    words->file = file_argument(command);
    if (what != BucketOrder::LIST_ALL && what != BucketOrder::SESSIONS)
      command.add_option("BUCKET", words->bucket, "its name")->required();
    if (what == BucketOrder::CREATE || what == BucketOrder::EXPORT || what == BucketOrder::CONVERT)
      take_export_words(command, *words);
    if (what == BucketOrder::CREATE) {
      command.add_option("--class", words->class_name, "its storage class (docs/durability.md)");
      command.add_option("--tenant", words->tenant, "its owner (docs/tenants.md)");
      command.add_option("--region", words->region, "where it is created, if FILE is a URL");
    }
    if (what == BucketOrder::SET_UPLOADS) {
      words->files = true;
      take_upload_words(*command.add_option_group("Uploads")->require_option(), words->access);
    }
    if (what == BucketOrder::SET_CLASS)
      command.add_option("CLASS", words->class_name, "the name of a storage class")->required();
    if (what == BucketOrder::CREATE || what == BucketOrder::ENCRYPT)
      take_encryption_words(command, *words);
    if (what == BucketOrder::LIST_ALL)
      command.add_flag("--files", words->only_files, "only the file buckets")
          ->excludes(command.add_option("--tenant", words->tenant, "only this tenant's buckets"));
    if (what == BucketOrder::TUNE) take_tuning_words(command, *words);
    if (what == BucketOrder::TRANSACTIONS)
      command.add_option("ID", words->transaction, "from an error or the log");
    if (what == BucketOrder::CONVERT)
      command.add_flag("--plan", words->only_plan,
                       "only list what prevents it, and what it changes");
    command.add_flag("--json", words->as_json, "print one JSON object");
    on_command(command, chosen, [words] {
      return with_bucket_client(*words->file, std::bind_front(run_bucket, *words));
    });
  };
  add("create", BucketOrder::CREATE, "Create a bucket. With --files, NFS clients can mount it.");
  add("list", BucketOrder::LIST_ALL, "List all buckets, with their sizes, tenants and exports.");
  add("show", BucketOrder::DESCRIBE, "Show a file bucket's export, its class and how to mount it.");
  add_bucket_contents(parent, chosen);
  add("class", BucketOrder::SET_CLASS, "Move a file bucket's data to another storage class.");
  add("export", BucketOrder::EXPORT, "Replace the rules for a file bucket's NFS clients.");
  add("uploads", BucketOrder::SET_UPLOADS,
      "Set the owner and the modes of what S3 creates in a file bucket.");
  add("encrypt", BucketOrder::ENCRYPT,
      "Encrypt all later writes to a file bucket, for good, or change its key.");
  add("sessions", BucketOrder::SESSIONS, "List the NFS clients and the nodes that serve them.");
  add("locks", BucketOrder::LOCKS, "List the locks and delegations in a file bucket.");
  add("transactions", BucketOrder::TRANSACTIONS,
      "List a file bucket's open and recovered transactions, or look one up.");
  add("graphs", BucketOrder::GRAPHS, "List the directories of a file bucket that have split.");
  add("tune", BucketOrder::TUNE,
      "Show a file bucket's settings and the optimizer's proposals, or change them.");
  add("sign-handles", BucketOrder::SIGN_HANDLES,
      "Give a file bucket the key that signs its NFS handles now, if it has none.");
  add("convert", BucketOrder::CONVERT,
      "Turn an object bucket into a file bucket for good, or resume that.");
}

}  // namespace dunlin::commands
