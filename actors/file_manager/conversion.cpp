// Converts an object bucket into a file bucket. The bucket's record has the phase and the last key
// that is done, and every step can be repeated (docs/decisions/0046).
#include "actors/file_manager/access_orders.hpp"
#include "actors/file_manager/order_steps.hpp"
#include "messages/classes/policy.hpp"
#include "messages/files/lifecycle.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/adoption.hpp"
#include "runtime/files/content_keys.hpp"
#include "runtime/files/export_rules.hpp"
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
    // A plan needs the key only to compare the objects' encryption with it.
    if (!is_file_bucket(bucket_)) co_await add_content_key(cluster_, bucket_, settings_);
    if (after.empty()) co_await check_settings();
    auto next = co_await each_key(after, &converter::check_key);
    co_await check_uploads(after, next);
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
    if (phase == FileSettings::SWITCHED && key.empty())
      co_await guard_top_directory(cluster_, bucket_);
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

  v1::PartitionQuery lookup(const std::string& key) const {
    v1::PartitionQuery query;
    query.mutable_get_object()->set_bucket_id(bucket_.id());
    query.mutable_get_object()->set_key(key);
    return query;
  }

  using key_work = task<void> (converter::*)(const std::string&, const v1::ObjectRecord&);

  task<void> with_record(const std::string& key, key_work work) {
    const auto query = lookup(key);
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
    check_lifecycle();
    if (setting_of<v1::EncryptionRule>(bucket_, v1::BucketSetting::ENCRYPTION)
            .value_or(v1::EncryptionRule())
            .by_default() != settings_.has_encryption())
      report_.add_obstacles("the bucket's default encryption has just been changed");
    if (settings_.has_encryption())
      report_.add_consequences(
          "The bucket stays encrypted for good. Objects that are not encrypted stay plain text.");
    const auto has_events = !found.rules().notifications().empty();
    const auto policy = classes::policy_of(bucket_);
    const auto has_tiers = std::ranges::any_of(policy.tiers(), [](const auto& one) {
      return one.storage_class() != classes::tier_names[0];
    });
    report_.add_consequences("Writes get the status 503 until the conversion has finished.");
    report_.add_consequences(
        "Multipart objects lose their part numbers, and the metadata proxy refuses the bucket.");
    report_.add_consequences("Open uploads become files when they are completed.");
    if (has_events)
      report_.add_consequences(
          "The conversion causes no events. Afterwards NFS clients cause events too.");
    if (has_tiers)
      report_.add_consequences(
          "Existing objects keep their storage classes. New files and rewritten parts of files are "
          "STANDARD.");
  }

  void check_lifecycle() {
    const auto rules = setting_of<v1::LifecycleRules>(bucket_, v1::BucketSetting::LIFECYCLE);
    if (!rules) return;
    if (const auto action = action_without_files(*rules); !action.empty())
      report_.add_obstacles("the bucket's lifecycle rules have the action " + action);
    else if (std::ranges::any_of(rules->rules(), expires_files))
      report_.add_consequences(
          "The lifecycle rules also remove files that NFS clients write. Every object's age begins "
          "again with the conversion.");
  }

  /// Checks the uploads whose keys lie in the same page as the objects. An empty `last` is no
  /// bound.
  task<void> check_uploads(const std::string& after, const std::string& last) {
    v1::PartitionQuery query;
    auto& wish = *query.mutable_list_uploads();
    wish.set_bucket_id(bucket_.id());
    wish.set_key_marker(after);
    wish.set_items_max(keys_per_step);
    for (auto more = true; more;) {
      auto page = co_await ask(query);
      const auto beyond = std::ranges::find_if(
          page.uploads(), [&](const auto& one) { return !last.empty() && one.key() > last; });
      const auto count = static_cast<std::size_t>(beyond - page.uploads().begin());
      auto checking = coro::side_by_side(count, [&](std::size_t index) {
        return check_upload(page.uploads(static_cast<int>(index)));
      });
      co_await checking;
      more = page.truncated() && beyond == page.uploads().end();
      wish.set_key_marker(page.next_after());
      wish.set_upload_id_marker(page.next_upload_id());
    }
  }

  /// Returns why a file cannot have that encryption, or nothing.
  std::string objection_to(const v1::Encryption& stored) const {
    if (stored.sealed_by().empty()) return "is encrypted with a key of the client";
    if (!settings_.has_encryption())
      return "is encrypted, but the bucket has no default encryption";
    if (has_same_protection(stored, *settings_.encryption().keys().rbegin())) return {};
    return "is encrypted with another key or context than the bucket's default";
  }

  task<void> check_upload(const v1::ListedUpload& upload) {
    const auto& key = upload.key();
    const auto object = [&](std::string_view why) {
      report_.set_open_uploads(report_.open_uploads() + 1);
      report_.add_obstacles(
          fmt::format("an open upload to {:?} {}; complete or abort it", key, why));
    };
    if (upload.record().has_encryption()) {
      if (const auto why = objection_to(upload.record().encryption()); !why.empty())
        co_return object(why);
    } else if (settings_.has_encryption()) {
      co_return object("is not encrypted");
    }
    if (components_of(key).empty() || key.ends_with('/')) co_return object("names no file");
    const auto is_directory = co_await has_keys_below(key);
    if (is_directory) co_return object("names the directory of other keys");
    for (auto end = key.find('/'); end != std::string::npos; end = key.find('/', end + 1)) {
      const auto query = lookup(key.substr(0, end));
      const auto found = co_await ask(query);
      if (found.has_object()) co_return object("lies below a key that becomes a file");
    }
  }

  task<bool> has_keys_below(const std::string& key) {
    if (key.ends_with('/') || key.size() >= 1024) co_return false;
    const auto query = listing(key + "/", "", 1);
    const auto below = co_await ask(query);
    co_return !below.objects().empty();
  }

  task<void> check_key(const std::string& key, const v1::ObjectRecord& record) {
    const auto object = [&](std::string_view why) {
      report_.add_obstacles(fmt::format("{:?} {}", key, why));
    };
    if (record.checksum().composite()) report_.set_lost_checksums(report_.lost_checksums() + 1);
    if (const auto why = objection_to(record.encryption()); record.has_encryption() && !why.empty())
      object(why);
    if (components_of(key).empty()) co_return object("is not a path");
    if (key.ends_with('/') && record.size() > 0) object("names a directory, but has contents");
    const Cipher unneeded;
    const auto runs = co_await runs_of(key, record, unneeded);
    const auto is_external = [](const NewSegment& one) {
      return classes::is_external(one.pages().runs(0).replica_set());
    };
    if (std::ranges::any_of(runs, is_external)) {
      report_.set_external_objects(report_.external_objects() + 1);
      report_.set_external_bytes(report_.external_bytes() + record.size());
    }
    const auto is_directory = co_await has_keys_below(key);
    if (is_directory) object("is also the directory of other keys");
  }

  /// Only the rows of the parts have their nonces and their lenders.
  task<std::vector<NewSegment>> runs_of(const std::string& key, const v1::ObjectRecord& record,
                                        Cipher cipher) {
    std::vector<NewSegment> runs;
    const auto needs_parts = !record.upload_id().empty();
    if (!needs_parts) add_lent_runs(runs, record.layout(), cipher);
    v1::PartitionQuery query;
    auto& wish = *query.mutable_list_parts();
    wish.set_bucket_id(bucket_.id());
    wish.set_key(key);
    wish.set_upload_id(record.upload_id());
    wish.set_items_max(1000);
    for (auto more = needs_parts; more;) {
      const auto page = co_await ask(query);
      more = page.truncated();
      for (const auto& part : page.parts()) {
        cipher.set_nonce(part.nonce());
        if (std::ranges::binary_search(record.parts(), part.number()))
          add_lent_runs(runs, part.layout(), cipher);
        wish.set_after(part.number());
      }
    }
    co_return runs;
  }

  task<void> link_key(const std::string& key, const v1::ObjectRecord& record) {
    Command put;
    put.set_converts(true);
    put.mutable_put_object()->set_key(key);
    put.mutable_put_object()->mutable_precondition()->add_if_none_match("*");
    *put.mutable_put_object()->mutable_record() = record_for_file(record);
    tune(cluster_, settings_, put);
    keyring keys(cluster_, "", bucket_.id(), settings_);
    Cipher cipher;
    if (record.has_encryption()) cipher = co_await keys.borrow_key(record.encryption());
    const std::string_view body = record.body().bytes();
    for (std::size_t at = 0; at < body.size(); at += body_bytes_max) {
      segment_key own_key;
      if (!record.has_encryption()) own_key = co_await keys.new_segment_key();
      auto& segment = *put.add_data() =
          small_segment(body.substr(at, body_bytes_max), std::move(own_key));
      if (record.has_encryption()) (*segment.mutable_cipher() = cipher).set_offset(at);
    }
    v1::Item item;
    item.set_bucket_id(bucket_.id());
    item.set_key(key);
    item.set_upload_id(record.upload_id());
    const auto runs = co_await runs_of(key, record, cipher);
    auto bytes = body.size();
    for (const auto& one : runs)
      bytes += one.pages().runs(0).length();
    demand(bytes == record.size(), fmt::format("some bytes of {:?} are missing", key));
    auto linking =
        runs.empty() ? call(cluster_, bucket_.id(), put) : adopt(cluster_, item, runs, put);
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
    if (settings_.has_encryption()) co_await finish_encryption(cluster_, bucket_.id(), false);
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

std::string planned_export_text(const FileSettings& wanted) {
  if (wanted.clients().empty())
    return "The bucket stays closed to NFS until you open it with `dunlin bucket export`.";
  std::vector<std::string> networks;
  for (const auto& rule : rules_of_export(wanted))
    networks.insert(networks.end(), rule.clients().begin(), rule.clients().end());
  return fmt::format("The bucket is exported to {}. No policy applies to those NFS clients.",
                     fmt::join(networks, ", "));
}

}  // namespace

task<void> convert_bucket(cluster_client& cluster, const order_options& options,
                          v1::BucketRecord& bucket, const BucketOrder& order,
                          BucketReport& report) {
  demand(!settings_of(bucket).restoring(), "the restore of this bucket is not finished");
  auto settings = wanted_settings(options, order);
  // The command that resumes a conversion decides on the export, and not the interrupted one.
  if (settings_of(bucket).conversion() != FileSettings::DONE && !order.only_plan() &&
      order.after().empty())
    co_await replace_export(cluster, bucket, settings);
  converter work(cluster, bucket, report);
  if (order.only_plan()) {
    if (is_file_bucket(bucket)) co_return;
    if (order.after().empty()) report.add_consequences(planned_export_text(settings));
    auto checking = work.check_page(cursor_of(order));
    const auto next = co_await checking;
    co_return report.set_next(crypto::hex(next));
  }
  if (!is_file_bucket(bucket)) {
    settings.set_conversion(FileSettings::CHECKING);
    merge_uploads(order.files().uploads(), settings);
    settings.set_handle_key(cluster.random_bytes(handle_key_bytes));
    co_await add_content_key(cluster, bucket, settings);
    co_await store_settings(cluster, bucket, &settings);
  } else if (settings_of(bucket).conversion() != FileSettings::DONE) {
    co_await work.take_step();
  }
  if (const auto phase = settings_of(bucket).conversion(); phase != FileSettings::DONE)
    report.set_next(FileSettings::Conversion_Name(phase));
}

}  // namespace dunlin::files
