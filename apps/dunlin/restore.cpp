#include "actors/s3_gateway/target.hpp"
#include "apps/backup/calls.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/load.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

constexpr std::size_t object_key_bytes_max = 1024;

struct restore_wish : backup::choice {
  std::string file, key, prefix, as;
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
        in, source, {wish.bucket, wish.prefix, wish.as.empty() ? wish.prefix : wish.as});
  if (wish.key.empty())
    return backup::restore_bucket(in, source, wish.bucket, wish.as.empty() ? wish.bucket : wish.as);
  return backup::restore_object(in, source,
                                {wish.bucket, wish.key, wish.as.empty() ? wish.key : wish.as});
}

int restore(const restore_wish& wish, const archive_arguments& where) {
  if (!wish.as.empty() && !(wish.writes_anew() ? wish.as.size() <= object_key_bytes_max
                                               : s3::valid_bucket_name(wish.as)))
    return complain(fmt::format("--as: S3 allows no such name: {:?}", wish.as)), called_wrongly;
  const auto cluster = load(wish.file);
  if (!cluster) return called_wrongly;
  const auto token = load_token(*cluster, wish.file);
  if (!token) return failed;
  const auto opened = open_archive(where);
  const auto reached = reach(*cluster, *token, where.jobs);
  const auto name = backup_for(*reached.surroundings, opened.archive, wish);
  const auto time = time_of_backup(name);
  const auto saved = opened.archive.backup(name);
  std::cout << fmt::format("restoring from backup {} of cluster {}", time, saved.cluster())
            << std::endl;
  const auto all =
      restore_from(*reached.surroundings, {opened.archive, saved, reached.sealing_keys}, wish);
  std::cout << fmt::format("restored {} buckets, {} users and policies, {} versions, {}\n",
                           all.buckets, all.identities, all.versions, amount(all.bytes));
  for (const auto& one : saved.buckets())
    if (one.unreadable() > 0 && (wish.bucket.empty() || wish.bucket == one.record().name()))
      complain(fmt::format("{} versions of {} were lost before this backup was taken",
                           one.unreadable(), one.record().name()));
  if (all.superseded > 0)
    std::cout << fmt::format("{} objects keep what clients have written since\n", all.superseded);
  if (all.left_out > 0)
    complain(
        fmt::format("the restore is incomplete: {} versions or uploads are left out. To add them "
                    "later, repeat the command with --at {}",
                    all.left_out, time));
  if (all.damaged == 0) return all.left_out > 0 ? failed : done;
  return complain(fmt::format("the restore is incomplete: {} files of the archive cannot be used",
                              all.damaged));
}

}  // namespace

void add_restore(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand("restore",
                                     "Restore a cluster, a bucket or objects from a backup. A "
                                     "whole cluster can be restored only into a new one.");
  auto wish = std::make_shared<restore_wish>();
  auto file = file_argument(*command);
  auto where = archive_argument(*command);
  choice_options(*command, *wish);
  const auto within_bucket = [&](const char* name, std::string& into, const char* help) {
    return command->add_option(name, into, help)->needs("--bucket")->check(mistake_if_empty);
  };
  within_bucket("--key", wish->key, "restore only this object, as a new version");
  within_bucket("--prefix", wish->prefix,
                "restore only the objects with this prefix, as new versions")
      ->excludes("--key");
  within_bucket("--as", wish->as, "another name for the bucket, the object or the prefix");
  jobs_option(*command, *where);
  command->callback([=, &chosen] {
    wish->file = *file;
    chosen = [=] { return restore(*wish, *where); };
  });
}

}  // namespace dunlin::commands
