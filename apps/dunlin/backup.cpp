#include "apps/backup/taking.hpp"
#include "apps/backup/upkeep.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/room_view.hpp"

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

int create_backup(const std::string& file, const archive_arguments& where,
                  const std::vector<std::string>& buckets) {
  const auto cluster = load(file);
  if (!cluster) return called_wrongly;
  const auto token = load_token(*cluster, file);
  if (!token) return failed;
  const auto reached = reach(*cluster, *token, where.jobs);
  const auto opened = open_archive(where, true);
  const auto taken =
      backup::take_backup(*reached.surroundings, opened.archive, {buckets.begin(), buckets.end()});
  const auto all = totals_of(taken.saved);
  std::cout << fmt::format("backup {}: {} buckets, {} versions, {}; {} new in the archive\n",
                           time_of_backup(taken.name), all.buckets.size(), all.versions,
                           amount(all.bytes), amount(taken.new_bytes));
  if (!opened.archive.is_encrypted() && !taken.saved.identities().empty())
    std::cout << "It holds the secret keys of users, and is not encrypted (--key-file).\n";
  if (all.sealed)
    std::cout << "Encrypted objects need the file sealing-keys, which is not in it.\n";
  if (all.unreadable == 0) return done;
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
      if (all.unreadable > 0) of += fmt::format("; {} versions were lost", all.unreadable);
      text += fmt::format(line, time_of_backup(name), saved.cluster(), all.versions,
                          amount(all.bytes), of);
      list.push_back({{"at", time_of_backup(name)},
                      {"cluster", saved.cluster()},
                      {"whole", saved.whole()},
                      {"buckets", boost::json::array(all.buckets.begin(), all.buckets.end())},
                      {"versions", all.versions},
                      {"bytes", all.bytes},
                      {"unreadable", all.unreadable}});
    } catch (const backup::damage& found) {
      outcome = complain(found.what());
    }
  std::cout << (as_json ? boost::json::serialize(list) + "\n" : text);
  return outcome;
}

int verify_backups(const archive_arguments& where) {
  const auto opened = open_archive(where);
  const auto found = backup::verify_archive(*without_cluster(where.jobs), opened.archive);
  if (found.damaged > 0)
    return complain(fmt::format(
        "{} of {} files cannot be used. Remove those that are damaged: the next backup writes "
        "again what the cluster still has",
        found.damaged, found.files));
  std::cout << fmt::format("{} backups are whole: {} files, {} of objects\n", found.backups,
                           found.files, amount(found.bytes));
  return done;
}

int prune_backups(const archive_arguments& where, std::size_t keep) {
  const auto opened = open_archive(where);
  const auto gone = backup::prune_archive(*without_cluster(where.jobs), opened.archive, keep);
  std::cout << fmt::format("removed {} backups, and {} files that no other needs\n", gone.backups,
                           gone.files);
  return done;
}

void add_backup_create(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand(
      "create", "Copy the cluster as it is now; what the archive has already is not copied again.");
  auto file = file_argument(*command);
  auto where = archive_argument(*command);
  auto buckets = std::make_shared<std::vector<std::string>>();
  command->add_option("--bucket", *buckets, "only this one, and no users; may be repeated")
      ->allow_extra_args(false);
  jobs_option(*command, *where);
  command->callback(
      [=, &chosen] { chosen = [=] { return create_backup(*file, *where, *buckets); }; });
}

void add_backup_list(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand("list", "Show the backups of an archive.");
  auto where = archive_argument(*command);
  auto as_json = std::make_shared<bool>(false);
  command->add_flag("--json", *as_json, "print a JSON array");
  command->callback([=, &chosen] { chosen = [=] { return list_backups(*where, *as_json); }; });
}

void add_backup_verify(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand("verify", "Read and check all that the backups need.");
  auto where = archive_argument(*command);
  jobs_option(*command, *where);
  command->callback([=, &chosen] { chosen = [=] { return verify_backups(*where); }; });
}

void add_backup_prune(CLI::App& backup, action& chosen) {
  auto* command = backup.add_subcommand("prune", "Remove old backups, and what only they need.");
  auto where = archive_argument(*command);
  auto keep = std::make_shared<int>(0);
  command->add_option("--keep", *keep, "so many whole ones, and of each choice of buckets")
      ->required()
      ->check(CLI::Range(1, 1'000'000));
  jobs_option(*command, *where);
  command->callback([=, &chosen] {
    chosen = [=] { return prune_backups(*where, static_cast<std::size_t>(*keep)); };
  });
}

}  // namespace

void add_backup(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand("backup", "Take backups, and look after their archive.");
  command->require_subcommand(1);
  for (const auto add : {add_backup_create, add_backup_list, add_backup_verify, add_backup_prune})
    add(*command, chosen);
}

}  // namespace dunlin::commands
