#include "actors/s3_gateway/target.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/room_view.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

constexpr std::size_t object_key_bytes_max = 1024;

struct restore_wish {
  std::string file, at, bucket, key, as;
};

/// The newest that is old enough, and has what is asked for. A day means the whole day.
std::pair<std::string, v1::SavedCluster> choose_backup(const backup::archive& from,
                                                       const restore_wish& wish) {
  const auto all = from.backups();
  for (auto name = all.rbegin(); name != all.rend(); ++name) {
    const auto time = time_of_backup(*name);
    if (time.substr(0, wish.at.size()) > wish.at) continue;
    auto saved = from.backup(*name);
    if (wish.bucket.empty() ? saved.whole() || time == wish.at + "Z"
                            : backup::find_bucket(saved, wish.bucket) != nullptr)
      return {time, std::move(saved)};
  }
  throw std::runtime_error{
      fmt::format("the archive has no backup of {}{}: see dunlin backup list",
                  wish.bucket.empty() ? "a whole cluster" : "bucket " + wish.bucket,
                  wish.at.empty() ? "" : " from " + wish.at + " or before")};
}

backup::restored restore_from(backup::surroundings& in, const backup::restore_source& source,
                              const restore_wish& wish) {
  if (wish.bucket.empty()) return backup::restore_all(in, source);
  if (wish.key.empty())
    return backup::restore_bucket(in, source, wish.bucket, wish.as.empty() ? wish.bucket : wish.as);
  return backup::restore_object(in, source,
                                {wish.bucket, wish.key, wish.as.empty() ? wish.key : wish.as});
}

int restore(const restore_wish& wish, const archive_arguments& where) {
  if (!wish.as.empty() &&
      !(wish.key.empty() ? s3::valid_bucket_name(wish.as) : wish.as.size() <= object_key_bytes_max))
    return complain(fmt::format("--as: S3 allows no such name: {:?}", wish.as)), called_wrongly;
  const auto cluster = load(wish.file);
  if (!cluster) return called_wrongly;
  const auto token = load_token(*cluster, wish.file);
  if (!token) return failed;
  const auto opened = open_archive(where);
  const auto [time, saved] = choose_backup(opened.archive, wish);
  const auto reached = reach(*cluster, *token, where.jobs);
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
  if (all.damaged == 0) return done;
  return complain(
      fmt::format("not all is restored: {} files of the archive cannot be used", all.damaged));
}

}  // namespace

void add_restore(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand(
      "restore", "Bring all of a backup into a new cluster, or a bucket or an object into any.");
  auto wish = std::make_shared<restore_wish>();
  auto file = file_argument(*command);
  auto where = archive_argument(*command);
  // An empty variable in a script must not turn one object into the whole cluster.
  const CLI::Validator given{[](std::string& text) { return text.empty() ? "it is empty" : ""; },
                             ""};
  command->add_option("--at", wish->at, "the newest backup up to this time of UTC")
      ->transform(CLI::Validator{mistake_in_time, "TIME"});
  auto* bucket = command->add_option("--bucket", wish->bucket, "only this bucket")->check(given);
  command->add_option("--key", wish->key, "only this object, written anew")
      ->needs(bucket)
      ->check(given);
  command->add_option("--as", wish->as, "another name for the bucket, or the object")
      ->needs(bucket)
      ->check(given);
  jobs_option(*command, *where);
  command->callback([=, &chosen] {
    wish->file = *file;
    chosen = [=] { return restore(*wish, *where); };
  });
}

}  // namespace dunlin::commands
