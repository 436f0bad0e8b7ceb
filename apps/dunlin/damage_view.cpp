#include "apps/dunlin/damage_view.hpp"

#include "actors/s3_gateway/version_id.hpp"
#include "apps/assembly/proto_json.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "messages/damage/protocol.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <google/protobuf/stubs/common.h>

#include <algorithm>

namespace dunlin::commands {

static void sort_losses(damage::DamageReport& report) {
  std::ranges::sort(*report.mutable_losses(), {}, [](const damage::Loss& one) {
    return std::tuple{one.bucket(), damage::name_of(one), one.target().place()};
  });
}

static std::string utc_text(std::int64_t time_ms) {
  return fmt::format("{:%FT%T}Z", fmt::gmtime(static_cast<std::time_t>(time_ms / 1000)));
}

static bool is_lost_file(const damage::Loss& one) { return one.target().inode() != 0; }

std::string objects_are(std::uint64_t count) {
  return count == 1 ? "1 object or file is" : fmt::format("{} objects or files are", count);
}

std::string losses_text(damage::DamageReport report) {
  sort_losses(report);
  std::string text, bucket;
  for (const auto& one : report.losses()) {
    if (std::exchange(bucket, one.bucket()) != one.bucket())
      text += fmt::format("bucket {}{}\n", bucket, one.in_standby() ? " (standby)" : "");
    text += fmt::format("  {} {:?}{}: {} of {} lost, found {}{}\n",
                        is_lost_file(one) ? "file" : "key", damage::name_of(one),
                        one.version() != 0 ? " version " + s3::show_version(one.version()) : "",
                        amount(one.lost_bytes()), amount(one.size()), utc_text(one.found_ms()),
                        one.accepted() ? ", accepted" : "");
  }
  return text;
}

std::string losses_json(damage::DamageReport report) {
  sort_losses(report);
  boost::json::array losses, scrubs;
  for (const auto& one : report.losses()) {
    boost::json::object entry{{"bucket", one.bucket()},         {"size", one.size()},
                              {"lost_bytes", one.lost_bytes()}, {"found", utc_text(one.found_ms())},
                              {"accepted", one.accepted()},     {"standby", one.in_standby()}};
    if (!is_lost_file(one)) {
      entry["key"] = one.target().key();
      entry["version"] = s3::show_version(one.version());
    } else {
      entry["inode"] = one.target().inode();
      // A file's name may have any bytes, which JSON cannot hold.
      if (google::protobuf::internal::IsStructurallyValidUTF8(one.path()))
        entry["path"] = one.path();
      else
        entry["escaped_path"] = fmt::format("{:?}", one.path());
    }
    losses.push_back(std::move(entry));
  }
  for (const auto& one : report.scrubs())
    scrubs.push_back(assembly::to_object(one));
  return boost::json::serialize(boost::json::object{{"losses", std::move(losses)},
                                                    {"overflowed", report.counts().overflowed()},
                                                    {"scrubs", std::move(scrubs)}});
}

std::string scrub_text(const damage::Scrub& scrub) {
  const auto& progress = scrub.progress();
  const auto state = progress.done() ? "ended " + utc_text(scrub.saved_ms())
                                     : fmt::format("{} of {} buckets done", progress.buckets_done(),
                                                   progress.buckets());
  return fmt::format(
      "{}scrub of {}: {}; {} objects and files with {} checked, {} lost{}",
      scrub.deep() ? "deep " : "",
      scrub.bucket().empty() ? "the cluster" : "bucket " + scrub.bucket(),
      progress.done() || progress.buckets() > 0 ? state : "starting", progress.objects(),
      amount(progress.bytes()), progress.lost(),
      progress.unchecked() > 0 ? fmt::format(", {} without an answer", progress.unchecked()) : "");
}

}  // namespace dunlin::commands
