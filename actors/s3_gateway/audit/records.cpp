#include "actors/s3_gateway/audit/port.hpp"
#include "actors/s3_gateway/audit/verbs.hpp"
#include "runtime/policy/iso_time.hpp"

#include <fmt/format.h>

#include <boost/json.hpp>

namespace dunlin::s3 {

static std::string audit_parameter(const context& c, std::string_view name) {
  auto value = c.where.value(name);
  if (!valid_utf8(value)) throw invalid_argument(name, "", "The value must be UTF-8.");
  return value;
}

static std::int64_t audit_time(const context& c, std::string_view name) {
  const auto* text = c.where.find(name);
  const auto time_ms = text ? policy::parse_iso_time(*text) : 0;
  if (!time_ms) throw invalid_argument(name, *text, "Give a time such as 2027-01-31T12:00:00Z.");
  return *time_ms;
}

static audit::RecordQuery read_record_query(const context& c) {
  constexpr std::uint64_t limit_max = 1000;
  audit::RecordQuery query;
  auto& filter = *query.mutable_filter();
  filter.set_tenant(std::string(c.account()));
  filter.set_since_ms(audit_time(c, "since"));
  filter.set_until_ms(audit_time(c, "until"));
  filter.set_caller(audit_parameter(c, "caller"));
  filter.set_bucket(audit_parameter(c, "bucket"));
  filter.set_prefix(audit_parameter(c, "prefix"));
  filter.set_operation(audit_parameter(c, "operation"));
  filter.set_request_id(audit_parameter(c, "request-id"));
  filter.set_denied(c.where.value("denied") == "true");
  filter.set_failed(c.where.value("failed") == "true");
  query.set_oldest_first(c.where.value("oldest-first") == "true");
  query.set_cursor(audit_parameter(c, "cursor"));
  if (const auto* text = c.where.find("max-records")) {
    const auto limit = parse_number(*text, limit_max).value_or(0);
    if (limit == 0) throw invalid_argument("max-records", *text, "Give a number from 1 to 1000.");
    query.set_limit(static_cast<std::uint32_t>(limit));
  }
  return query;
}

task<void> get_audit_records(context& c) {
  auto query = read_record_query(c);
  if (!c.world.auditing()) throw error("NotImplemented", "This node keeps no audit log.");
  auto finding = c.world.auditing()->find_records(std::move(query));
  const auto page = co_await finding;
  if (!page) throw error_of(page.error());
  if (!page->refusal().empty()) throw error("InvalidArgument", page->refusal());
  auto body = fmt::format(R"({{"records":[{}],"cursor":{},"more":{},"complete":{}}})",
                          fmt::join(page->records(), ","),
                          boost::json::serialize(boost::json::string(page->cursor())), page->more(),
                          page->missing_nodes().empty() && !page->skipped());
  std::vector<http::header> headers;
  headers.push_back({"Content-Type", "application/json"});
  co_await answer(c, 200, std::move(headers), std::move(body));
}

}  // namespace dunlin::s3
