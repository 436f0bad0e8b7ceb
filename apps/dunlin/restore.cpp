#include "actors/s3_gateway/target.hpp"
#include "apps/backup/calls.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/cluster_view/cluster_troubles.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/damage_line.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/order_client.hpp"
#include "apps/dunlin/poll.hpp"
#include "messages/copy_origins.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

constexpr std::size_t object_key_bytes_max = 1024;

struct restore_wish : backup::choice {
  std::string file, key, prefix, as;
  bool damaged = false, overwrite = false, only_plan = false;
  bool writes_anew() const { return !key.empty() || !prefix.empty(); }
};

std::string backup_for(backup::surroundings& in, const backup::archive& from, restore_wish wish) {
  const auto root = backup::read_root(in);
  wish.own_founding = root.facts().founding();
  if (!wish.writes_anew())
    wish.unfinished = backup::unfinished_restore(in, wish.as.empty() ? wish.bucket : wish.as);
  return backup::choose_backup(from, wish, root.leader_time_ms());
}

backup::restored restore_from(backup::surroundings& in, const backup::restore_source& source,
                              const restore_wish& wish) {
  if (wish.bucket.empty()) return backup::restore_all(in, source);
  if (!wish.prefix.empty())
    return backup::restore_prefix(
        in, source,
        {wish.bucket, wish.prefix, wish.as.empty() ? wish.prefix : wish.as, wish.overwrite});
  if (wish.key.empty())
    return backup::restore_bucket(in, source, wish.bucket, wish.as.empty() ? wish.bucket : wish.as);
  return backup::restore_object(
      in, source, {wish.bucket, wish.key, wish.as.empty() ? wish.key : wish.as, wish.overwrite});
}

classes::ClassReport order_class(order_client client, classes::ClassOrder order) {
  // The node reads bytes in Base64, but order_call() passes them as they are.
  if (order.definition().has_store()) {
    auto& sealed = *order.mutable_definition()->mutable_store()->mutable_sealed_secret();
    sealed = crypto::base64(sealed);
  }
  order.set_bucket_id(crypto::base64(order.bucket_id()));
  client.prefer_access_nodes();
  return client.send<classes::ClassReport>(order_call("/v1/classes", order),
                                           std::chrono::seconds(60));
}

damage::DamageReport checked_losses(const order_client& client, const std::string& bucket) {
  damage::DamageOrder order;
  order.set_action(damage::DamageOrder::CHECK);
  order.set_bucket(bucket);
  auto report = ask_about_damage(client, order);
  if (!report.refusal().empty())
    throw std::runtime_error{"the list of lost objects cannot be checked: " + report.refusal()};
  return report;
}

int restore_listed(const order_client& client, backup::surroundings& in,
                   const backup::archive& from, const restore_wish& wish,
                   boost::json::object& document) {
  const auto& bucket = wish.bucket;
  const auto before = checked_losses(client, bucket);
  const auto listed = before.losses_size();
  document = {{"listed", listed}, {"versions", 0}, {"bytes", 0}, {"still_lost", listed}};
  if (before.losses().empty()) {
    std::cout << "the cluster lists no lost objects; dunlin scrub looks for them\n";
    return done;
  }
  if (wish.only_plan) {
    for (const auto& one : before.losses())
      std::cout << backup::name_of_loss(one) << " would be restored if a backup has it\n";
    return done;
  }
  const auto all =
      backup::restore_damaged(in, from, {before.losses().begin(), before.losses().end()});
  std::cout << fmt::format("restored {} of {} lost versions and files, {}\n", all.versions, listed,
                           amount(all.bytes));
  document["versions"] = all.versions;
  document["bytes"] = all.bytes;
  const auto after = checked_losses(client, bucket);
  document["still_lost"] = after.losses_size();
  if (!after.losses().empty())
    return complain(fmt::format(
        "{} versions or files are still lost: try another archive, or see dunlin damage",
        after.losses_size()));
  if (after.counts().overflowed())
    return complain("more is lost than the list could hold: run dunlin scrub, and restore again");
  return done;
}

bool restores_a_copy(const restore_wish& wish, const v1::SavedCluster& saved) {
  if (wish.writes_anew()) return false;
  if (!wish.as.empty() && wish.as != wish.bucket) return true;
  return std::ranges::any_of(saved.buckets(), [&](const v1::SavedBucket& one) {
    return (wish.bucket.empty() || wish.bucket == one.record().name()) &&
           !originals_of(one.record()).empty();
  });
}

/// The root partition knows only of its replicas, also of those that are down.
bool has_older_node(const order_client& client, backup::surroundings& in) {
  const auto is_older = [](const node_answer& one) {
    return one.status && release_of(one.status->version()) < copy_origins.release;
  };
  return backup::is_being_upgraded(in) ||
         std::ranges::any_of(ask_nodes(client.of, client.token, std::chrono::seconds(3)), is_older);
}

int report_gaps(const backup::restored& all, const std::string& time, bool only_plan) {
  const auto incomplete = [&](std::uint64_t count, const std::string& what) {
    if (count > 0)
      complain(fmt::format("the restore {} incomplete: {} {}", only_plan ? "would be" : "is", count,
                           what));
  };
  if (all.superseded > 0)
    std::cout << fmt::format("{} objects keep what clients have written since\n", all.superseded);
  incomplete(
      all.kept,
      "objects or files differ from the backup, and are kept. Restore beside them with --as, "
      "or replace them with --overwrite");
  incomplete(all.lost, "versions or files were lost before this backup was taken");
  incomplete(all.left_out,
             "versions, files or uploads are left out. Remove the cause that is named for each, "
             "and then repeat the command with --at " +
                 time);
  incomplete(all.damaged, "files of the archive cannot be used");
  incomplete(all.missing_settings, "settings are missing");
  incomplete(all.sealed_secrets,
             "access keys do not work. Add the former cluster's lines of sealing-keys, or of "
             "sealing-keys.retired, to the file sealing-keys and run dunlin restart. Without them, "
             "replace the keys that dunlin sealing status lists");
  incomplete(all.withheld_secrets,
             "access keys are left out. Give their users new ones with dunlin key create, and "
             "tenants with dunlin tenant reset-key");
  return all.is_complete() ? done : failed;
}

int restore(const restore_wish& wish, const archive_arguments& where,
            boost::json::object& document) {
  if (!wish.as.empty() && !(wish.writes_anew() ? wish.as.size() <= object_key_bytes_max
                                               : s3::valid_bucket_name(wish.as)))
    return complain(fmt::format("--as: S3 allows no such name: {:?}", wish.as)), called_wrongly;
  if (wish.overwrite && !wish.writes_anew())
    return complain("--overwrite needs --key or --prefix: a bucket is never replaced"),
           called_wrongly;
  const auto client = open_client(wish.file);
  const auto opened = open_archive(where);
  const auto reached = reach(client.of, client.token, where.jobs);
  if (wish.damaged)
    return restore_listed(client, *reached.surroundings, opened.archive, wish, document);
  const auto name = backup_for(*reached.surroundings, opened.archive, wish);
  const auto time = time_of_backup(name);
  const auto saved = opened.archive.backup(name);
  if (restores_a_copy(wish, saved) && has_older_node(client, *reached.surroundings))
    return complain(
        "a copy of a bucket cannot be restored until the upgrade is finished, because nodes of the "
        "previous release would let users read it whom the original denies: see dunlin upgrade "
        "--check. Until then, restore objects with --key or --prefix, and --overwrite");
  document = {{"at", time}, {"cluster", saved.cluster()}};
  std::cout << fmt::format("{} from backup {} of cluster {}",
                           wish.only_plan ? "planning a restore" : "restoring", time,
                           saved.cluster())
            << std::endl;
  const auto all = restore_from(*reached.surroundings,
                                {opened.archive, saved, reached.sealing_keys,
                                 std::bind_front(order_class, client), wish.only_plan},
                                wish);
  std::cout << fmt::format("{} {} buckets, {} users and policies, {} versions, {}\n",
                           wish.only_plan ? "would restore" : "restored", all.buckets,
                           all.identities, all.versions, amount(all.bytes));
  // One node reports such keys in the status, and looks for them at once when it is asked.
  if (all.sealed_secrets > 0 && !wish.only_plan)
    call_nodes(client.of, "/v1/sealing", client.token, std::chrono::seconds(15), {});
  if (all.unchanged > 0)
    std::cout << fmt::format("{} objects or files match the backup already\n", all.unchanged);
  document.insert({{"buckets", all.buckets},
                   {"identities", all.identities},
                   {"versions", all.versions},
                   {"bytes", all.bytes},
                   {"superseded", all.superseded},
                   {"kept", all.kept},
                   {"unchanged", all.unchanged},
                   {"lost", all.lost},
                   {"left_out", all.left_out},
                   {"damaged_files", all.damaged},
                   {"missing_settings", all.missing_settings},
                   {"unusable_keys", all.sealed_secrets + all.withheld_secrets}});
  return report_gaps(all, time, wish.only_plan);
}

}  // namespace

void add_restore(CLI::App& app, action& chosen) {
  auto* command =
      app.add_subcommand("restore",
                         "Restore a cluster, a bucket, objects or files from a backup. A "
                         "whole cluster can be restored only into a new one.");
  auto wish = std::make_shared<restore_wish>();
  auto file = file_argument(*command);
  auto where = archive_argument(*command);
  choice_options(*command, *wish);
  const auto within_bucket = [&](const char* name, std::string& into, const char* help) {
    return command->add_option(name, into, help)->needs("--bucket")->check(mistake_if_empty);
  };
  within_bucket("--key", wish->key,
                "restore only this object, as a new version, or this file or directory");
  within_bucket("--prefix", wish->prefix,
                "restore only the objects or files with this prefix, as new versions")
      ->excludes("--key");
  within_bucket("--as", wish->as, "another name for the bucket, the object or the prefix");
  command
      ->add_flag("--damaged", wish->damaged,
                 "restore exactly what `dunlin damage` lists, from any backup that has it")
      ->excludes("--at", "--from", "--key", "--prefix", "--as");
  command
      ->add_flag("--overwrite", wish->overwrite,
                 "with --key or --prefix, replace the objects and files that exist")
      ->excludes("--damaged");
  command->add_flag("--plan", wish->only_plan, "show what would be restored, and change nothing");
  jobs_option(*command, *where);
  const auto run =
      with_json_flag(*command, [=](auto& document) { return restore(*wish, *where, document); });
  command->callback([=, &chosen] {
    wish->file = *file;
    chosen = run;
  });
}

}  // namespace dunlin::commands
