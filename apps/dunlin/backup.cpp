#include "apps/assembly/outgoing_hold.hpp"
#include "apps/backup/moment.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/backup/saved_tree.hpp"
#include "apps/backup/taking.hpp"
#include "apps/backup/upkeep.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/damage_line.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/order_client.hpp"
#include "messages/files/protocol.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/kms/sealing.hpp"
#include "runtime/policy/iso_time.hpp"
#include "runtime/shell_word.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

struct backup_totals {
  std::vector<std::string> buckets;
  std::uint64_t versions = 0, bytes = 0, unreadable = 0;
  bool sealed = false;
};

backup_totals totals_of(const v1::SavedCluster& saved) {
  backup_totals all;
  for (const auto& one : saved.buckets()) {
    all.buckets.push_back(one.record().name());
    all.versions += one.versions();
    all.bytes += one.bytes();
    all.unreadable += one.unreadable();
    all.sealed = all.sealed || !one.sealed_by().empty();
  }
  return all;
}

boost::json::object describe_backup(const std::string& name, const v1::SavedCluster& saved) {
  const auto all = totals_of(saved);
  return {{"at", time_of_backup(name)},
          {"cluster", saved.cluster()},
          {"founding", backup::founding_text(saved.founding())},
          {"whole", saved.whole()},
          {"scheduled", saved.scheduled()},
          {"buckets", boost::json::array(all.buckets.begin(), all.buckets.end())},
          {"versions", all.versions},
          {"bytes", all.bytes},
          {"unreadable", all.unreadable}};
}

/// Each change stays in the partitions so long, and each byte on the disks.
constexpr std::chrono::days history_max{90};

struct backup_wish {
  std::vector<std::string> buckets;
  std::string at;
};

/// Of a time that mistake_in_time() has taken: where it begins.
std::optional<std::int64_t> beginning_of(const std::string& time) {
  constexpr std::string_view whole = "0000-00-00T00:00:00.000Z";
  return policy::parse_iso_time(time + std::string(whole.substr(time.size())));
}

std::string told_history(const v1::History& kept, const std::string& file) {
  if (kept.keep_ms() == 0)
    return fmt::format("the cluster keeps no history: dunlin backup history {} --keep TIME",
                       shell_word(file));
  const auto since =
      std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(kept.since_ms()));
  return fmt::format(
      "the cluster keeps its history for {} s; the history reaches back to {:%FT%T}Z",
      kept.keep_ms() / 1000, fmt::gmtime(since.count()));
}

int keep_history(const std::string& file, const std::optional<std::string>& keep) {
  const auto span = topology::parse_duration(keep.value_or("0") == "0" ? "0s" : *keep);
  if (!span || *span > history_max || *span % std::chrono::seconds(1) != std::chrono::seconds(0))
    return complain("--keep: give a duration of at most 90d, such as 0, 90s, 6h or 7d"),
           called_wrongly;
  const auto client = open_client(file);
  const auto reached = reach(client.of, client.token, 1);
  if (keep) backup::moment{*reached.surroundings}.keep_history(*span);
  std::cout << told_history(backup::read_history(*reached.surroundings), file) << "\n";
  return done;
}

/// A backup does not read what the archive has already, so only the cluster's list shows such
/// losses.
int report_listed_losses(const order_client& client, const v1::SavedCluster& saved) {
  const auto listed = ask_about_damage(client, {});
  if (!listed.refusal().empty())
    return complain("the list of lost objects cannot be read: " + listed.refusal());
  std::uint64_t count = 0;
  for (const auto& one : listed.losses())
    if (!one.accepted() && !one.in_standby() && backup::find_bucket(saved, one.bucket())) {
      complain("the cluster has lost " + backup::name_of_loss(one));
      ++count;
    }
  if (count == 0) return done;
  return complain(fmt::format(
      "the cluster has lost {} versions or files. Unless they were left out, the archive still has "
      "them: run dunlin restore with --damaged",
      count));
}

/// The schedule of a copied machine would add the copy's state to the original's archive, and its
/// retention would then remove the real backups.
void expect_no_copy(const order_client& client) {
  for (const auto& one : ask_nodes(client.of, client.token, std::chrono::seconds(3))) {
    if (!one.status) continue;
    for (const auto* texts : {&one.status->warnings(), &one.status->troubles()})
      for (const auto& text : *texts)
        if (text.starts_with(assembly::work_is_held))
          throw std::runtime_error("the archive has backups already, and " + text);
  }
}

void report_exposed_secrets(const backup::archive& of, std::vector<std::string> backups) {
  std::erase_if(backups, [&](const auto& name) { return !backup::exposes_secrets(of, name); });
  if (!backups.empty())
    std::cout << fmt::format(
        "Backup {} has secret keys in plain text, and so may older ones. Prune them, and replace "
        "the access keys if others could read the archive.\n",
        time_of_backup(backups.back()));
}

int create_backup(const std::string& file, const archive_arguments& where, const backup_wish& wish,
                  boost::json::object& document) {
  const auto at_ms = wish.at.empty() ? 0 : beginning_of(wish.at).value_or(0);
  if (!wish.at.empty() && (at_ms <= 0 || at_ms >= without_cluster(1)->now_ms()))
    return complain("--at: " + wish.at + " is not in the past; times are in UTC"), called_wrongly;
  const auto client = open_client(file);
  const auto reached = reach(client.of, client.token, where.jobs);
  auto& in = *reached.surroundings;
  const std::set<std::string> buckets{wish.buckets.begin(), wish.buckets.end()};
  const auto within_history = [&](const auto& step) {
    try {
      return step();
    } catch (const backup::out_of_reach&) {
      throw std::runtime_error{fmt::format("no backup of {} can be taken; {}", wish.at,
                                           told_history(backup::read_history(in), file))};
    }
  };
  // An empty archive would fix its key, and make a later attempt with another key fail.
  if (!has_archive(where)) within_history([&] { backup::rehearse_backup(in, buckets, at_ms); });
  const auto opened = open_archive(where, true);
  const auto older = opened.archive.backups();
  if (!older.empty()) expect_no_copy(client);
  const auto taken =
      within_history([&] { return backup::take_backup(in, opened.archive, buckets, at_ms); });
  const auto all = totals_of(taken.saved);
  document = describe_backup(taken.name, taken.saved);
  document["new_bytes"] = taken.new_bytes;
  document["stranded_buckets"] = taken.stranded;
  document["has_plain_secrets"] = false;
  document["withheld_secrets"] = taken.withheld_secrets;
  document["needs_sealing_keys"] = !taken.secrets_sealed_by.empty() || all.sealed;
  std::cout << fmt::format("backup {}: {} buckets, {} versions, {}; {} new in the archive\n",
                           time_of_backup(taken.name), all.buckets.size(), all.versions,
                           amount(all.bytes), amount(taken.new_bytes));
  if (!taken.secrets_sealed_by.empty())
    std::cout << fmt::format(
        "The secret keys of users need the file sealing-keys (key {}), which is not in it.\n",
        fmt::join(taken.secrets_sealed_by, ", "));
  if (all.sealed)
    std::cout << "Encrypted objects need the file sealing-keys, which is not in it.\n";
  if (!older.empty()) report_exposed_secrets(opened.archive, {older.back()});
  auto outcome = report_listed_losses(client, taken.saved);
  if (taken.withheld_secrets > 0)
    outcome = complain(fmt::format(
        "the secrets of {} access keys are not in it, because the cluster has not sealed them and "
        "the archive is not encrypted: see dunlin sealing status, and create the file sealing-keys "
        "with dunlin sealing add if it is missing",
        taken.withheld_secrets));
  if (taken.stranded > 0)
    outcome =
        complain(fmt::format("the stranded writes of {} buckets are not in it", taken.stranded));
  if (all.unreadable == 0) return outcome;
  return complain(fmt::format("{} versions could not be read, and are not in it", all.unreadable));
}

int list_backups(const archive_arguments& where, bool as_json) {
  const auto opened = open_archive(where);
  constexpr auto line = "{:<25} {:<12} {:>10} {:>10}  {}\n";
  auto text = fmt::format(line, "taken at", "cluster", "versions", "size", "of");
  boost::json::array list;
  auto outcome = done;
  for (const auto& name : opened.archive.backups())
    try {
      const auto saved = opened.archive.backup(name);
      const auto all = totals_of(saved);
      auto of = saved.whole() ? "all" : fmt::format("{}", fmt::join(all.buckets, ", "));
      if (saved.scheduled()) of += "; scheduled";
      if (saved.founding() != 0) of += "; founding " + backup::founding_text(saved.founding());
      if (all.unreadable > 0) of += fmt::format("; {} versions were lost", all.unreadable);
      text += fmt::format(line, time_of_backup(name), saved.cluster(), all.versions,
                          amount(all.bytes), of);
      list.push_back(describe_backup(name, saved));
    } catch (const backup::damage& found) {
      outcome = complain(found.what());
    }
  std::cout << (as_json ? boost::json::serialize(list) + "\n" : text);
  return outcome;
}

int verify_backups(const archive_arguments& where) {
  const auto opened = open_archive(where);
  const auto found = backup::verify_archive(*without_cluster(where.jobs), opened.archive);
  report_exposed_secrets(opened.archive, opened.archive.backups());
  if (found.damaged > 0)
    return complain(fmt::format(
        "{} of {} files cannot be used. Move the damaged ones aside, and the next backup "
        "rewrites all that the cluster still has",
        found.damaged, found.files));
  std::cout << fmt::format(
      "{} backups are intact: {} files, with all small objects and {} of large ones\n",
      found.backups, found.files, amount(found.bytes));
  return done;
}

struct listing_wish : backup::choice {
  std::string prefix;
  bool as_json = false;
};

std::string key_line(const std::string& bucket, const v1::SavedVersion& one, bool is_newest,
                     bool as_json) {
  const auto& record = one.record();
  const auto* state = record.delete_marker() ? "deleted" : is_newest ? "current" : "noncurrent";
  const auto time = time_of_backup(backup::name_of_backup(record.modified_ms()));
  const auto sealed_by = crypto::hex(kms::sealing_key_needed(record.encryption()));
  if (as_json)
    return boost::json::serialize(boost::json::object{{"bucket", bucket},
                                                      {"key", one.key()},
                                                      {"state", state},
                                                      {"size", record.size()},
                                                      {"modified", time},
                                                      {"etag", record.etag()},
                                                      {"sealing_key", sealed_by}});
  return fmt::format("{} {:>12} {:<10} {:?}{}", time, record.size(), state,
                     bucket + "/" + one.key(),
                     sealed_by.empty() ? "" : " needs sealing key " + sealed_by);
}

/// Shows each regular file as the current version of its path.
void each_file(const backup::archive& from, const v1::SavedBucket& bucket,
               const std::string& prefix,
               const std::function<void(const v1::SavedVersion&, bool is_newest)>& visit) {
  const backup::saved_tree tree(from, bucket, [] {});
  tree.walk([&](const std::string& path, const files::Entry& entry) {
    if (!path.starts_with(prefix)) return prefix.starts_with(path + "/");
    if (const auto file = tree.inode(entry.number());
        file.type() == files::REGULAR && tree.is_whole(file)) {
      constexpr std::int64_t end_of_year_9999 = 253'402'300'799;
      v1::SavedVersion shown;
      shown.set_key(path);
      shown.mutable_record()->set_size(file.size());
      shown.mutable_record()->set_modified_ms(
          std::clamp<std::int64_t>(file.mtime().seconds(), 0, end_of_year_9999) * 1000 +
          file.mtime().nanos() / 1'000'000);
      visit(shown, true);
    }
    return true;
  });
}

int list_keys(const archive_arguments& where, const listing_wish& wish) {
  const auto opened = open_archive(where);
  const auto in = without_cluster(1);
  const auto saved =
      opened.archive.backup(backup::choose_backup(opened.archive, wish, in->now_ms()));
  for (const auto& bucket : saved.buckets())
    if (wish.bucket.empty() || wish.bucket == bucket.record().name())
      (files::is_file_bucket(bucket.record()) ? each_file : backup::each_version)(
          opened.archive, bucket, wish.prefix, [&](const auto& one, bool is_newest) {
            in->heed();
            std::cout << key_line(bucket.record().name(), one, is_newest, wish.as_json) << "\n";
          });
  return std::cout.flush() ? done : complain("the list could not be written");
}

int plan_pruning(const archive_arguments& where, std::size_t keep) {
  const auto all = backup::read_catalog(open_archive(where).archive);
  for (const auto& [name, why] : backup::plan_retention(all, keep, without_cluster(1)->now_ms()))
    std::cout << (why.empty() ? fmt::format("remove {}\n", time_of_backup(name))
                              : fmt::format("keep   {}: {}\n", time_of_backup(name), why));
  return done;
}

int prune_backups(const archive_arguments& where, std::size_t keep) {
  const auto opened = open_archive(where);
  const auto gone = backup::prune_archive(*without_cluster(where.jobs), opened.archive, keep);
  std::cout << fmt::format("removed {} backups, and {} files that no other backup needs\n",
                           gone.backups, gone.files);
  return done;
}

void add_backup_create(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand(
      "create", "Back up the cluster. Data that the archive already has are not copied again.");
  auto file = file_argument(*command);
  auto where = archive_argument(*command);
  auto wish = std::make_shared<backup_wish>();
  command
      ->add_option("--at", wish->at,
                   "back up the state at this past time in UTC; needs `backup history`")
      ->transform(CLI::Validator{mistake_in_time, "TIME"});
  command
      ->add_option("--bucket", wish->buckets,
                   "back up only this bucket, without users; may be repeated")
      ->allow_extra_args(false);
  command->add_flag("--sealed-secrets")
      ->description("has no effect: secret keys are always sealed");
  jobs_option(*command, *where);
  const auto run = with_json_flag(
      *command, [=](auto& document) { return create_backup(*file, *where, *wish, document); });
  on_command(*command, chosen, run);
}

void add_backup_history(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand(
      "history", "Show or set how long the cluster keeps changes for point-in-time backups.");
  auto file = file_argument(*command);
  auto keep = std::make_shared<std::optional<std::string>>();
  command->add_option("--keep", *keep,
                      "keep changes for this long from now on, such as 24h; 0 keeps none");
  on_command(*command, chosen, [=] { return keep_history(*file, *keep); });
}

void add_backup_list(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand("list", "Show the backups of an archive.");
  auto where = archive_argument(*command);
  auto as_json = std::make_shared<bool>(false);
  command->add_flag("--json", *as_json, "print a JSON array");
  on_command(*command, chosen, [=] { return list_backups(*where, *as_json); });
}

void add_backup_keys(CLI::App& backup, action& chosen) {
  auto* command =
      backup.add_subcommand("keys", "List the objects, versions and files in a backup.");
  auto where = archive_argument(*command);
  auto wish = std::make_shared<listing_wish>();
  choice_options(*command, *wish);
  command->add_option("--prefix", wish->prefix, "only keys with this prefix");
  command->add_flag("--json", wish->as_json, "print one JSON object for each version");
  on_command(*command, chosen, [=] { return list_keys(*where, *wish); });
}

void add_backup_verify(CLI::App& backup, action& chosen) {
  auto* command =
      backup.add_subcommand("verify", "Read and check every file that the backups need.");
  auto where = archive_argument(*command);
  jobs_option(*command, *where);
  on_command(*command, chosen, [=] { return verify_backups(*where); });
}

void add_backup_prune(CLI::App& backup, action& chosen) {
  auto* command =
      backup.add_subcommand("prune", "Remove old backups, and the files that only they need.");
  auto where = archive_argument(*command);
  auto keep = std::make_shared<int>(0);
  command
      ->add_option(
          "--keep", *keep,
          "number of backups to keep; full backups and each set of buckets count separately")
      ->required()
      ->check(CLI::Range(1, 1'000'000));
  auto only_plan = std::make_shared<bool>(false);
  command->add_flag("--plan", *only_plan, "show what would be kept and why, and remove nothing");
  jobs_option(*command, *where);
  on_command(*command, chosen, [=] {
    return (*only_plan ? plan_pruning : prune_backups)(*where, static_cast<std::size_t>(*keep));
  });
}

}  // namespace

void add_backup(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand("backup", "Create, list, verify and prune backups.");
  command->require_subcommand(1);
  for (const auto add : {add_backup_create, add_backup_history, add_backup_list, add_backup_keys,
                         add_backup_verify, add_backup_prune, add_backup_schedule})
    add(*command, chosen);
}

}  // namespace dunlin::commands
