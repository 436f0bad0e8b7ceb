#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/audit/verbs.hpp"
#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/audit/protocol.hpp"
#include "messages/cache_types.hpp"
#include "runtime/audit/access_log.hpp"

namespace dunlin::s3 {
namespace {

using audit::Logging;

Logging::KeyFormat read_key_format(const xml_element& format) {
  expect_children(format, {"SimplePrefix", "PartitionedPrefix"});
  if (format.children.size() != 1)
    throw malformed_xml("TargetObjectKeyFormat needs either SimplePrefix or PartitionedPrefix");
  const auto* partitioned = format.child("PartitionedPrefix");
  if (!partitioned) return Logging::SIMPLE;
  expect_children(*partitioned, {"PartitionDateSource"});
  const auto source = trimmed(partitioned->text_of("PartitionDateSource"));
  if (source == "EventTime") return Logging::EVENT_TIME;
  if (source == "DeliveryTime" || source.empty()) return Logging::DELIVERY_TIME;
  throw malformed_xml("PartitionDateSource must be EventTime or DeliveryTime");
}

Logging read_logging(const xml_element& enabled) {
  // The rest of a key takes less than 200 bytes.
  constexpr std::size_t prefix_bytes_max = 800;
  expect_children(enabled,
                  {"TargetBucket", "TargetPrefix", "TargetGrants", "TargetObjectKeyFormat"});
  if (const auto* grants = enabled.child("TargetGrants"); grants && !grants->children.empty())
    throw error("NotImplemented",
                "TargetGrants is not implemented: allow the readers in the target's policy.");
  Logging read;
  read.set_target_bucket(std::string(trimmed(child_of(enabled, "TargetBucket").text)));
  read.set_target_prefix(std::string(enabled.text_of("TargetPrefix")));
  if (read.target_prefix().size() > prefix_bytes_max)
    throw error("InvalidArgument", "TargetPrefix may have at most 800 bytes.");
  if (const auto* format = enabled.child("TargetObjectKeyFormat"))
    read.set_key_format(read_key_format(*format));
  return read;
}

/// As in S3, the target's policy may follow later. Tools such as Terraform set both at once.
task<void> expect_log_target(context& c, std::string name) {
  cache_answer said;
  if (valid_bucket_name(name)) said = co_await confirm(c, cached::bucket, name);
  if (!said.record || accounts::of(said.record->bucket().owner()) != c.bucket_account())
    throw error("InvalidTargetBucketForLogging");
  if (said.record->bucket().state() == v1::BucketRecord::ELSEWHERE)
    throw error("CrossLocationLoggingProhibited");
}

task<void> store_log(context& c) {
  const auto source_account = header_text(c.request(), audit::source_account_header);
  co_await find_bucket(c, true);
  co_await tenant_of_bucket(c);
  if (c.bucket_account() != source_account ||
      !may_deliver_log(c, header_text(c.request(), audit::source_bucket_header)))
    throw error("AccessDenied");
  co_await expect_space(c);
  co_await put_object(c);
}

}  // namespace

task<void> get_logging(context& c) {
  const auto set = audit::logging.of(c.bucket).value_or(Logging());
  xml_writer xml;
  xml.open_root("BucketLoggingStatus");
  if (!set.target_bucket().empty()) {
    xml.open("LoggingEnabled");
    xml.text("TargetBucket", set.target_bucket());
    xml.text("TargetPrefix", set.target_prefix());
    if (set.key_format() != Logging::UNSPECIFIED) {
      xml.open("TargetObjectKeyFormat");
      xml.open(set.key_format() == Logging::SIMPLE ? "SimplePrefix" : "PartitionedPrefix");
      if (set.key_format() != Logging::SIMPLE)
        xml.text("PartitionDateSource",
                 set.key_format() == Logging::EVENT_TIME ? "EventTime" : "DeliveryTime");
      xml.close();
      xml.close();
    }
    xml.close();
  }
  xml.close();
  auto document = xml.take();
  co_await answer_xml(c, std::move(document));
}

task<void> put_logging(context& c) {
  const auto document = co_await read_body_as(c, "BucketLoggingStatus");
  expect_children(document, {"LoggingEnabled"});
  audit::AuditCommand command;
  auto& wish = *command.mutable_set_logging();
  wish.set_bucket(c.bucket.name());
  wish.set_bucket_id(c.bucket.id());
  if (const auto* enabled = document.child("LoggingEnabled")) {
    *wish.mutable_logging() = read_logging(*enabled);
    c.audit_details.emplace_back("target_bucket", wish.logging().target_bucket());
    co_await expect_log_target(c, wish.logging().target_bucket());
  }
  auto changing = execute_on_bucket(c, audit::protocol.command("", "", command));
  const auto reply = co_await changing;
  expect_ok(reply.status());
  co_await answer_status(c, 200);
}

task<void> deliver_log(context& c) {
  c.what = &operation_named("PutObject");
  c.proof.payload_hash = header_text(c.request(), "x-amz-content-sha256");
  c.audit_caller = audit::log_delivery;
  c.audit_account = header_text(c.request(), audit::source_account_header);
  c.audit_details.emplace_back("source_bucket",
                               header_text(c.request(), audit::source_bucket_header));
  try {
    co_await store_log(c);
  } catch (const failure& why) {
    if (is_elsewhere(why)) throw error("CrossLocationLoggingProhibited");
    throw;
  }
}

}  // namespace dunlin::s3
