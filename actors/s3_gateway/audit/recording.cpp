#include "actors/s3_gateway/audit/recording.hpp"

#include "actors/s3_gateway/audit/access_lines.hpp"
#include "actors/s3_gateway/audit/port.hpp"
#include "actors/s3_gateway/remote_source.hpp"
#include "actors/s3_gateway/request_facts.hpp"
#include "messages/audit/protocol.hpp"

namespace dunlin::s3 {
namespace {

constexpr recorded_call copy_read_call{"s3", "ReadCopySource", audit::category::read};

bool denies_access(const outcome& out) {
  return out.status == 401 || out.status == 403 || out.code == "ExpiredToken" ||
         out.code == "InvalidToken" || out.code == "ExpiredTokenException" ||
         out.code == "InvalidIdentityToken";
}

bool is_denial(const context& c, const outcome& out) {
  // The lines are dropped, and nobody but the audit log hears of it.
  if (is_log_delivery(c.request())) return out.status / 100 == 4;
  // A full quota also gives 403, but says nothing about rights.
  return (denies_access(out) && out.code != "QuotaExceeded") ||
         std::ranges::count(c.audit_objects, "AccessDenied", &audit::object_result::error) > 0;
}

/// A client that has swapped its two keys sends the secret in place of the id. An id is therefore
/// shown only if it belongs to a key, or looks as the cluster makes them.
bool may_show_key(const context& c, const outcome& out) {
  constexpr std::size_t id_bytes = 20;
  const auto& id = c.proof.access_key;
  return !c.anonymous() || out.code == "SignatureDoesNotMatch" ||
         (id.size() == id_bytes && (id.starts_with("AKIA") || id.starts_with("ASIA")));
}

void add_detail(audit::record& to, std::string_view name, std::string_view value) {
  if (!value.empty()) to.details.emplace_back(name, value);
}

/// Says who has asked for which object, and with which result.
audit::record new_record(context& c, const outcome& out, const recorded_call& call,
                         const answer_facts& answer) {
  const auto& request = c.request();
  audit::record one{call.kind, std::string(call.service), std::string(call.operation), request.id};
  one.caller = c.anonymous() ? c.audit_caller : caller_arn(c);
  if (may_show_key(c, out)) one.access_key = c.proof.access_key;
  one.account = c.anonymous() ? std::string_view(c.audit_account) : c.account();
  if (!c.bucket.name().empty()) one.bucket_account = c.bucket_account();
  one.bucket = c.where.bucket;
  one.key = c.where.key;
  one.version = answer.version.empty() ? c.where.value("versionId") : answer.version;
  one.source = request.peer;
  one.user_agent = header_text(c.world.request(), "user-agent");
  one.status = answer.status == 0 ? out.status : answer.status;
  one.error = out.code;
  one.bytes_in = answer.bytes_in;
  one.bytes_out = answer.bytes_out;
  one.duration_us =
      std::chrono::duration_cast<std::chrono::microseconds>(answer.total_time).count();
  one.details = std::move(c.audit_details);
  one.objects = std::move(c.audit_objects);
  add_detail(one, "on_behalf_of", request.on_behalf_of);
  add_detail(one, "via_region", request.entrance);
  if (!c.anonymous() && !c.proof.by_header())
    add_detail(one, "signed_by", c.proof.by_form() ? "form" : "presigned_url");
  return one;
}

bool has_access_log(const context& c) {
  return find_module_setting(c.bucket, audit::logging.id) != nullptr &&
         !is_log_delivery(c.request());
}

void add_request_details(const context& c, audit::record& to) {
  const auto& request = c.request();
  const auto add = [&to](std::string_view name, std::string_view value) {
    add_detail(to, name, value);
  };
  if (c.what == &no_operation && to.service == "s3") add("method", request.method);
  for (const auto& [name, value] : c.where.parameters)
    if (name == "uploadId")
      add("upload_id", value);
    else if (name == "partNumber")
      add("part_number", value);
    else if (name == "prefix")
      add("prefix", value);
  if (c.what->reads()) return;
  add("acl", header_text(request, "x-amz-acl"));
  add("bypass_governance", header_text(request, "x-amz-bypass-governance-retention"));
  if (c.what->selecting_header.empty()) return;
  const auto source = header_text(request, "x-amz-copy-source");
  add("copy_source", source.substr(0, source.find('?')));
}

bool asks_for_acl(const http::request& request) {
  return std::ranges::any_of(request.headers, [](const http::header& one) {
    return lower(one.name).starts_with("x-amz-grant-") ||
           (lower(one.name) == "x-amz-acl" && one.value != "private" &&
            one.value != "bucket-owner-full-control");
  });
}

}  // namespace

audit::category category_of(const operation& what) {
  if (what.reads() || &what == &no_operation) return audit::category::read;
  if (what.action == "s3:DeleteObject" ||
      contains({"RenameObject", "RewindObject", "RewindFile"}, what.name))
    return audit::category::deletion;
  const auto protects = contains(what.selectors, "acl") || contains(what.selectors, "retention") ||
                        contains(what.selectors, "legal-hold");
  const auto writes_objects = what.on == scope::object || what.action.ends_with("Object");
  return writes_objects && !protects ? audit::category::write : audit::category::change;
}

void record_request(context& c, const outcome& out, const recorded_call& call) {
  auto* port = c.world.auditing();
  if (!port) return;
  auto& sink = port->recorder();
  const auto& request = c.request();
  if (!c.anonymous() && !c.session && request.on_behalf_of.empty())
    sink.note_use(c.proof.access_key, call.service, c.world.now_ms());
  auto kind = is_denial(c, out) ? audit::category::denial : call.kind;
  const auto is_logged = has_access_log(c);
  if (!sink.wants(kind) && !is_logged && request.on_behalf_of.empty()) return;
  const auto answer = port->answer();
  // The other region records the request too, but only this one knows the operator's name.
  if (answer.is_relayed && request.on_behalf_of.empty()) return;
  if (answer.is_relayed && answer.status == 403) kind = audit::category::denial;

  auto one = new_record(c, out, {call.service, call.operation, kind}, answer);
  if (answer.is_relayed && answer.status >= 400) one.error = "Failed";
  add_request_details(c, one);
  sink.add(one);
  if (is_logged && !answer.is_relayed) sink.add_access_lines(access_lines(c, one, answer));
}

void record_s3_request(context& c, const outcome& out) {
  if (!c.world.auditing()) return;
  const auto& request = c.request();
  recorded_call call{"s3", c.what->name, category_of(*c.what)};
  if (call.kind == audit::category::write && !request.entrance.empty() && copy_read_of(request)) {
    if (out.code.empty()) return;  // record_copy_read() has recorded it
    call = copy_read_call;
  }
  // A new object with an ACL gives rights to others.
  if (call.kind == audit::category::write && c.what->describes_object() && asks_for_acl(request))
    call.kind = audit::category::change;
  record_request(c, out, call);
}

void record_copy_read(context& source, const failure* refusal, const answer_facts& read) {
  auto* port = source.world.auditing();
  if (!port) return;
  const outcome out{refusal ? refusal->status : 200, refusal ? refusal->code : ""};
  auto call = copy_read_call;
  if (denies_access(out)) call.kind = audit::category::denial;
  auto& sink = port->recorder();
  if (!sink.wants(call.kind) && !has_access_log(source)) return;
  auto one = new_record(source, out, call, read);
  add_detail(one, "range", header_text(source.request(), "range"));
  sink.add(one);
  if (has_access_log(source)) sink.add_access_lines(copy_read_line(source, one, read));
}

void record_overload(audit::sink& to, const http::request& request) {
  constexpr int unavailable = 503;
  const auto reads = request.method == "GET" || request.method == "HEAD";
  const auto kind = reads ? audit::category::read : audit::category::write;
  if (!to.wants(kind)) return;
  to.add({.kind = kind,
          .service = "s3",
          .operation = std::string(no_operation.name),
          .request_id = request.id,
          .source = request.peer,
          .status = unavailable,
          .error = "SlowDown",
          .details = {{"method", request.method}}});
}

}  // namespace dunlin::s3
