#include "actors/s3_gateway/files/management.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/direct.hpp"
#include "actors/s3_gateway/grounds.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "messages/files/customer_calls.hpp"
#include "messages/files/protocol.hpp"
#include "runtime/crypto/hash.hpp"

#include <google/protobuf/util/json_util.h>

#include <boost/json.hpp>

namespace dunlin::s3 {

namespace {

using files::BucketOrder;
using files::BucketReport;

constexpr std::uint64_t order_bytes_max = 64U << 10U;

std::string message_as_json(const google::protobuf::Message& message, bool with_defaults) {
  google::protobuf::util::JsonPrintOptions style;
  style.preserve_proto_field_names = true;
  style.always_print_primitive_fields = with_defaults;
  std::string json;
  if (!google::protobuf::util::MessageToJsonString(message, &json, style).ok())
    throw error("InternalError");
  return json;
}

std::string parameters_as_json(const context& c) {
  boost::json::object all;
  for (const auto name : c.what->parameters)
    if (const auto* value = c.where.find(name)) all[name] = *value;
  return boost::json::serialize(all);
}

BucketOrder parse_customer_order(const files::customer_call& call, const std::string& json) {
  if (!valid_utf8(json)) throw error("InvalidArgument", "The request must be UTF-8.");
  BucketOrder order;
  const auto read = google::protobuf::util::JsonStringToMessage(json, &order);
  if (!read.ok())
    throw error("InvalidArgument", "The body is not the JSON of " + std::string(call.name()) +
                                       ": " + read.message().as_string());
  if (const auto field = files::field_beyond(call, order); !field.empty())
    throw error("InvalidArgument", std::string(call.name()) + " does not take " + field + ".");
  return order;
}

/// Returns the rights that the order needs beside its own action.
std::vector<permission> further_file_rights(const context& c, const BucketOrder& order) {
  std::vector<permission> all;
  const auto with = [&](bool is_needed, std::string_view action) {
    if (is_needed && action != c.what->action) all.push_back(permission_for(action, c.where));
  };
  auto only_export = order.files();
  only_export.clear_uploads();
  with(only_export.ByteSizeLong() > 0, "files:PutExport");
  with(order.files().has_uploads(), "files:PutUploadOwner");
  with(!order.class_name().empty(), "files:PutClass");
  with(!order.encryption().empty(), "s3:PutEncryptionConfiguration");
  return all;
}

/// The region that the order names creates the bucket, within its own limits.
task<void> prepare_file_bucket(context& c, const BucketOrder& order) {
  if (!valid_bucket_name(c.where.bucket) || !valid_new_bucket_name(c.where.bucket))
    throw error("InvalidBucketName");
  if (const auto& region = order.region(); !region.empty() && region != c.world.options().region)
    throw regions_taken(c).has(region)
        ? elsewhere(region)
        : error("IllegalLocationConstraintException", "There is no region " + region + ".");
  co_await expect_home(c);
}

/// Makes a sentence of a refusal, which the command line would print after "dunlin: ".
std::string refusal_sentence(std::string text) {
  text.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(text.front())));
  return text + '.';
}

failure error_of_report(const BucketReport& report) {
  static const std::map<BucketReport::Reason, std::string_view> codes{
      {BucketReport::OTHER, "InvalidArgument"},
      {BucketReport::UNANSWERED, "ServiceUnavailable"},
      {BucketReport::NOT_ALLOWED, "AccessDenied"},
      {BucketReport::AT_LIMIT, "QuotaExceeded"},
      {BucketReport::NAME_TAKEN, "BucketAlreadyExists"},
      {BucketReport::NAME_OWNED, "BucketAlreadyOwnedByYou"}};
  auto made = error(report.for_now() ? "ServiceUnavailable" : codes.at(report.reason()),
                    refusal_sentence(report.refusal()));
  if (report.for_now()) made.details.emplace_back("Retry", "true");
  return made;
}

/// The node's own caches forget the bucket, so the caller's next request sees the change.
task<BucketReport> give_customer_order(context& c, const BucketOrder& order) {
  bucket_write write(c);
  if (!c.what->reads()) co_await write.begin();
  auto ordering = c.world.order_files(order);
  auto report = co_await ordering;
  if (!c.what->reads()) co_await write.end_lost();
  if (!report) throw error_of(report.error());
  if (!report->refusal().empty()) throw error_of_report(*report);
  co_return std::move(*report);
}

task<boost::json::array> file_rights(context& c) {
  const auto known = co_await gather(c, false);
  boost::json::array all;
  for (const auto& call : files::customer_calls())
    if (call.order != BucketOrder::LIST &&
        policies_allow(c, known.grounds, permission_for(call.action, c.where)))
      all.emplace_back(call.action);
  co_return all;
}

task<void> manage_files(context& c) {
  const auto& call =
      *std::ranges::find(files::customer_calls(), c.what->action, &files::customer_call::action);
  auto json = parameters_as_json(c);
  if (call.has_body() && c.request().content_length != 0U)
    json = co_await read_all(c, order_bytes_max);
  else
    expect_no_body(c);
  auto order = parse_customer_order(call, json);
  if (!c.what->reads()) c.audit_details.emplace_back("order", message_as_json(order, false));
  const auto further = further_file_rights(c, order);
  if (!further.empty()) co_await expect_rights(c, further);
  if (call.order == BucketOrder::EXPORT && !order.has_files())
    throw error("InvalidArgument", R"(PutExport needs files. {"files": {}} closes the export.)");
  if (call.order == BucketOrder::CREATE) co_await prepare_file_bucket(c, order);
  if (c.what->on_a_bucket() && !files::is_file_bucket(c.bucket))
    throw error("InvalidRequest", "The bucket holds objects. This call is for file buckets.");
  order.set_action(call.order);
  order.set_bucket(c.where.bucket);
  order.mutable_customer()->set_account(std::string(c.account()));
  order.mutable_customer()->set_bucket_id(crypto::hex(c.bucket.id()));
  const auto report = co_await give_customer_order(c, order);
  auto whole = boost::json::parse(message_as_json(report, true));
  boost::json::object shown;
  for (const auto name : call.members)
    shown[name] = std::move(whole.as_object()[name]);
  if (call.order == BucketOrder::DESCRIBE) {
    auto rights = co_await file_rights(c);
    shown["rights"] = std::move(rights);
  }
  co_await answer_json(c, shown);
}

}  // namespace

task<files::Snapshot> create_snapshot(context& c, std::string name, std::chrono::seconds life) {
  BucketOrder order;
  order.set_bucket(c.where.bucket);
  order.set_action(BucketOrder::CREATE_SNAPSHOT);
  order.set_snapshot(std::move(name));
  order.set_keep_s(life.count());
  co_return (co_await give_customer_order(c, order)).snapshots().at(0);
}

operation customer_operation(BucketOrder::Action order) {
  const auto& call = *files::find_customer_call(order);
  const auto lists = order == BucketOrder::LIST;
  return {.name = call.name(),
          .method = call.method,
          .on = lists ? scope::service : scope::bucket,
          .selectors = {call.selector},
          .parameters = call.has_body() ? names() : call.fields,
          .body = call.has_body() ? body_kind::document : body_kind::none,
          .action = call.action,
          .bucket =
              lists || order == BucketOrder::CREATE ? bucket_source::nobody : bucket_source::leader,
          .verb = manage_files};
}

}  // namespace dunlin::s3
