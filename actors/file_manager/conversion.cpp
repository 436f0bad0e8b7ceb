// Converts an object bucket into a file bucket. The bucket's record has the phase and the last key
// that is done, and every step can be repeated (docs/decisions/0046).
#include "actors/file_manager/order_steps.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/adoption.hpp"
#include "runtime/files/segments.hpp"
#include "runtime/side_by_side.hpp"

#include <fmt/format.h>

namespace dunlin::files {

namespace {

constexpr std::uint32_t keys_per_step = 500;
/// Access nodes usually hear of the switch within this time. The others answer 503 until they do.
constexpr std::chrono::seconds switch_time{2};

class converter {
public:
  converter(cluster_client& cluster, v1::BucketRecord& bucket, BucketReport& report)
      : cluster_(cluster), bucket_(bucket), report_(report), settings_(settings_of(bucket)) {}

  /// Returns the key after which the next page begins, or nothing after the last page.
  task<std::string> check_page(std::string after) {
    if (after.empty()) co_await check_settings();
    auto next = co_await each_key(after, &converter::check_key);
    std::sort(report_.mutable_obstacles()->begin(), report_.mutable_obstacles()->end());
    co_return next;
  }

  task<void> take_step() {
    auto key = *crypto::from_hex(settings_.converted_until());
    const auto phase = settings_.conversion();
    if (phase != FileSettings::SWITCHED) co_await set_rule(v1::BucketRules::FROZEN);
    if (phase == FileSettings::CHECKING) key = co_await check_page(key);
    if (phase == FileSettings::LINKING) key = co_await each_key(key, &converter::link_key);
    if (phase == FileSettings::SWITCHED) key = co_await drop_objects(key);
    if (!report_.obstacles().empty()) {
      co_await set_rule(v1::BucketRules::UNCONVERTED);
      co_await store_settings(cluster_, bucket_, nullptr);
      co_return;
    }
    settings_.set_converted_until(crypto::hex(key));
    if (key.empty())
      settings_.set_conversion(
          static_cast<FileSettings::Conversion>((phase + 1) % FileSettings::Conversion_ARRAYSIZE));
    co_await store_settings(cluster_, bucket_, &settings_);
  }

private:
  task<v1::QueryReply> ask(const v1::PartitionQuery& query) {
    auto asking = answered(cluster_.ask(cluster_io::to_bucket(bucket_.id()), query));
    auto reply = co_await asking;
    demand(
        reply.status() == v1::CommandReply::OK || reply.status() == v1::CommandReply::NO_SUCH_KEY,
        "a partition has answered " + v1::CommandReply::Status_Name(reply.status()), true);
    co_return reply;
  }

  v1::PartitionQuery listing(const std::string& prefix, const std::string& after,
                             std::uint32_t keys) const {
    v1::PartitionQuery query;
    auto& wish = *query.mutable_list_objects();
    wish.set_bucket_id(bucket_.id());
    wish.set_prefix(prefix);
    wish.set_after(after);
    wish.set_items_max(keys);
    return query;
  }

  using key_work = task<void> (converter::*)(const std::string&, const v1::ObjectRecord&);

  task<void> with_record(const std::string& key, key_work work) {
    v1::PartitionQuery query;
    query.mutable_get_object()->set_bucket_id(bucket_.id());
    query.mutable_get_object()->set_key(key);
    const auto found = co_await ask(query);
    if (found.has_object()) co_await (this->*work)(key, found.object());
  }

  task<std::string> each_key(const std::string& after, key_work work) {
    const auto query = listing("", after, keys_per_step);
    const auto page = co_await ask(query);
    auto working = coro::side_by_side(page.objects_size(), [&](std::size_t index) {
      return with_record(page.objects(static_cast<int>(index)).key(), work);
    });
    co_await working;
    report_.set_objects(page.objects_size());
    if (!page.truncated()) co_return std::string();
    co_return std::max(page.next_after(), page.resume_after());
  }

  task<void> check_settings() {
    v1::PartitionQuery query;
    query.mutable_get_bucket_rules()->set_bucket_id(bucket_.id());
    const auto found = co_await ask(query);
    if (found.rules().versioning() != v1::BucketRules::NEVER)
      report_.add_obstacles("the bucket has or had versioning");
    if (found.rules().standby().role() != v1::StandbyRule::NONE)
      report_.add_obstacles("the bucket has a standby");
    if (find_setting(bucket_, v1::BucketSetting::LIFECYCLE))
      report_.add_obstacles("the bucket has lifecycle rules");
    if (find_setting(bucket_, v1::BucketSetting::ENCRYPTION))
      report_.add_obstacles("the bucket encrypts by default");
  }

  task<void> check_key(const std::string& key, const v1::ObjectRecord& record) {
    const auto object = [&](const char* why) {
      report_.add_obstacles(fmt::format("{:?} {}", key, why));
    };
    if (record.checksum().composite()) report_.set_lost_checksums(report_.lost_checksums() + 1);
    if (record.has_encryption()) object("is encrypted");
    if (components_of(key).empty()) co_return object("is not a path");
    if (key.ends_with('/') && record.size() > 0) object("names a directory, but has contents");
    if (key.ends_with('/') || key.size() >= 1024) co_return;
    const auto query = listing(key + "/", "", 1);
    const auto below = co_await ask(query);
    if (!below.objects().empty()) object("is also the directory of other keys");
  }

  task<v1::Layout> pages_of(const v1::Item& item, const v1::ObjectRecord& record) {
    auto pages = record.layout();
    v1::PartitionQuery query;
    auto& wish = *query.mutable_list_parts();
    wish.set_bucket_id(item.bucket_id());
    wish.set_key(item.key());
    wish.set_upload_id(item.upload_id());
    wish.set_items_max(1000);
    for (auto more = pages.runs().empty() && !item.upload_id().empty(); more;) {
      const auto page = co_await ask(query);
      more = page.truncated();
      for (const auto& part : page.parts()) {
        pages.MergeFrom(part.layout());
        wish.set_after(part.number());
      }
    }
    co_return pages;
  }

  task<void> link_key(const std::string& key, const v1::ObjectRecord& record) {
    Command put;
    put.set_converts(true);
    put.mutable_put_object()->set_key(key);
    put.mutable_put_object()->mutable_precondition()->add_if_none_match("*");
    *put.mutable_put_object()->mutable_record() = record_for_file(record);
    tune(cluster_, settings_, put);
    const std::string_view body = record.body().bytes();
    for (std::size_t at = 0; at < body.size(); at += body_bytes_max)
      *put.add_data() = small_segment(body.substr(at, body_bytes_max));
    v1::Item item;
    item.set_bucket_id(bucket_.id());
    item.set_key(key);
    item.set_upload_id(record.upload_id());
    const auto pages = co_await pages_of(item, record);
    auto bytes = body.size();
    for (const auto& run : pages.runs())
      bytes += run.length();
    demand(bytes == record.size(), fmt::format("some bytes of {:?} are missing", key));
    auto linking = pages.runs().empty() ? call(cluster_, bucket_.id(), put)
                                        : adopt(cluster_, item, pages, put);
    const auto reply = co_await linking;
    demand(reply.error() == OK || reply.error() == ERR_PRECONDITION,
           fmt::format("{:?} could not be converted: {}", key, Error_Name(reply.error())), true);
  }

  /// Versioning may have come since the check. The next check then finds it.
  task<void> set_rule(v1::BucketRules::Conversion rule) {
    v1::Command command;
    command.mutable_set_bucket_rules()->set_bucket_id(bucket_.id());
    command.mutable_set_bucket_rules()->mutable_rules()->set_conversion(rule);
    auto setting = answered(cluster_.execute(cluster_io::to_bucket(bucket_.id()), command));
    const auto reply = co_await setting;
    const auto is_first =
        settings_.conversion() == FileSettings::CHECKING && settings_.converted_until().empty();
    demand(reply.status() == v1::CommandReply::OK ||
               (is_first && reply.status() == v1::CommandReply::BUCKET_STATE),
           "a partition has answered " + v1::CommandReply::Status_Name(reply.status()), true);
  }

  task<std::string> drop_objects(std::string from) {
    if (from.empty()) {
      from += '\0';
      auto pausing = cluster_.pause(switch_time);
      co_await pausing;
    }
    co_await set_rule(v1::BucketRules::CONVERTED);
    LoanCommand command;
    command.set_step(LoanCommand::DROP_OBJECTS);
    for (int sent = 0; sent < 16 && !from.empty(); ++sent) {
      const auto reply = co_await call(cluster_, bucket_.id(), from, command);
      demand(reply.error() == OK, "the rows of the objects remain: " + Error_Name(reply.error()),
             true);
      from = reply.cursor();
    }
    co_return from;
  }

  cluster_client& cluster_;
  v1::BucketRecord& bucket_;
  BucketReport& report_;
  FileSettings settings_;
};

}  // namespace

task<void> convert_bucket(cluster_client& cluster, const order_options& options,
                          v1::BucketRecord& bucket, const BucketOrder& order,
                          BucketReport& report) {
  converter work(cluster, bucket, report);
  demand(!settings_of(bucket).restoring(), "the restore of this bucket is not finished");
  if (order.only_plan()) {
    if (is_file_bucket(bucket)) co_return;
    auto checking = work.check_page(cursor_of(order));
    const auto next = co_await checking;
    co_return report.set_next(crypto::hex(next));
  }
  if (!is_file_bucket(bucket)) {
    auto settings = wanted_settings(options, order);
    settings.set_conversion(FileSettings::CHECKING);
    co_await require_release(cluster, options, bucket.id());
    co_await store_settings(cluster, bucket, &settings);
  } else if (settings_of(bucket).conversion() != FileSettings::DONE) {
    co_await work.take_step();
  }
  if (const auto phase = settings_of(bucket).conversion(); phase != FileSettings::DONE)
    report.set_next(FileSettings::Conversion_Name(phase));
}

}  // namespace dunlin::files
