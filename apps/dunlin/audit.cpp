// dunlin audit (docs/audit.md).
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>
#include <set>

#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/order_client.hpp"
#include "messages/audit/audit.pb.h"

namespace dunlin::commands {
namespace {

using audit::AuditReport;
using audit::RecordPage;
using audit::RecordQuery;

struct audit_words {
  std::shared_ptr<std::string> file;
  RecordQuery query;
  std::string since, until;
  std::uint32_t last = 0;
  bool denied = false, failed = false, follow = false, as_json = false;
};

/// Quotes a text that could pass for several columns, or could control the terminal.
std::string audit_column(const std::string& text) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"'; };
  if (text.empty()) return "-";
  return std::ranges::all_of(text, is_plain) ? text : fmt::format("{:?}", text);
}

/// A line follows for each key of a batch that has the prefix.
std::string audit_row(const boost::json::object& record, const std::string& prefix) {
  const auto text_of = [](const boost::json::value* value) {
    return value && value->is_string() ? std::string(value->get_string()) : std::string();
  };
  const auto text = [&](std::string_view name) { return text_of(record.if_contains(name)); };
  auto subject = text("bucket");
  if (!text("key").empty()) subject += "/" + text("key");
  auto row =
      fmt::format("{} {} {} {} {} {} {}", audit_column(text("time")), audit_column(text("node")),
                  audit_column(text("source")),
                  audit_column(text("caller").empty() ? text("access_key") : text("caller")),
                  audit_column(text("service") + ":" + text("operation")), audit_column(subject),
                  text("error").empty() ? "ok" : audit_column(text("error")));
  if (const auto* details = record.if_contains("details"); details && details->is_object())
    for (const auto& one : details->get_object())
      row += fmt::format(" {}={}", audit_column(one.key()), audit_column(text_of(&one.value())));
  const auto* objects = record.if_contains("objects");
  if (!objects || !objects->is_array()) return row;
  row += fmt::format(" objects={}", objects->get_array().size());
  for (const auto& one : objects->get_array()) {
    if (!one.is_object()) continue;
    const auto key = text_of(one.get_object().if_contains("key"));
    if (!key.starts_with(prefix)) continue;
    row += "\n  " + audit_column(text("bucket") + "/" + key);
    for (const auto& member : one.get_object())
      if (member.key() != "key")
        row += fmt::format(" {}={}", audit_column(member.key()),
                           audit_column(text_of(&member.value())));
  }
  return row;
}

class record_printer {
public:
  record_printer(const audit_words& words, const order_client& client)
      : words_(words), client_(client), query_(words.query) {}

  int run() {
    constexpr std::uint32_t usual_count = 100;
    if (words_.last > 0 || words_.since.empty())
      print_last(words_.last > 0 ? words_.last : usual_count);
    else
      print_all();
    while (words_.follow && std::cout && (refusal_.empty() || !query_.cursor().empty())) {
      if (!refusal_.empty()) warn_once(std::exchange(refusal_, {}));
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
      print_all();
    }
    if (!refusal_.empty()) return complain(refusal_);
    return warnings_.empty() ? done : failed;
  }

private:
  static constexpr std::uint32_t page_records = 1000;
  static constexpr auto records_path = "/v1/audit/records";

  RecordPage next_page(std::uint32_t limit) {
    query_.set_limit(limit);
    auto page = client_.send<RecordPage>(order_call(records_path, query_));
    refusal_ = page.refusal();
    if (!refusal_.empty()) return page;
    query_.set_cursor(page.cursor());
    for (const auto& node : page.missing_nodes())
      warn_once(fmt::format("the records of {} are missing, because it does not answer{}", node,
                            query_.filter().operation().contains('*')
                                ? ", or is too old to search with wildcards"
                                : ""));
    if (page.skipped()) warn_once("some records are damaged, or have left the spool meanwhile");
    return page;
  }

  void print_last(std::size_t count) {
    std::vector<std::string> newest_first;
    std::string end;
    for (auto more = true; more && newest_first.size() < count;) {
      const auto page = next_page(std::min<std::size_t>(count - newest_first.size(), page_records));
      newest_first.insert(newest_first.end(), page.records().begin(), page.records().end());
      if (end.empty()) end = page.end_cursor();
      more = page.more();
    }
    std::for_each(newest_first.rbegin(), newest_first.rend(),
                  [this](const auto& one) { print(one); });
    std::cout.flush();
    query_.set_cursor(end);
  }

  void print_all() {
    query_.set_oldest_first(true);
    for (auto more = true; more && std::cout;) {
      const auto page = next_page(page_records);
      for (const auto& one : page.records())
        print(one);
      std::cout.flush();
      more = page.more();
    }
  }

  void print(const std::string& line) const {
    // With `requests = "all"`, each poll makes a record itself.
    if (words_.follow && query_.filter().operation().empty() &&
        line.find(fmt::format(R"("category":"read","service":"admin","operation":"POST {}")",
                              records_path)) != std::string::npos)
      return;
    boost::json::error_code malformed;
    const auto record = words_.as_json ? nullptr : boost::json::parse(line, malformed);
    std::cout << (record.is_object() ? audit_row(record.get_object(), query_.filter().prefix())
                                     : line)
              << '\n';
  }

  void warn_once(const std::string& text) {
    if (warnings_.insert(text).second) std::cerr << "warning: " << text << '\n';
  }

  const audit_words& words_;
  const order_client& client_;
  RecordQuery query_;
  std::string refusal_;
  std::set<std::string> warnings_;
};

int show_audit_records(audit_words words) {
  const auto since = past_time(words.since), until = past_time(words.until);
  if (!since || !until) {
    complain(
        fmt::format("{:?} is no time: write for example 2h, 2027-01-31 or 2027-01-31T12:00:00Z",
                    since ? words.until : words.since));
    return called_wrongly;
  }
  auto& filter = *words.query.mutable_filter();
  filter.set_since_ms(*since);
  filter.set_until_ms(*until);
  filter.set_denied(words.denied);
  filter.set_failed(words.failed);
  return with_client(
      *words.file, [&](const order_client& client) { return record_printer(words, client).run(); });
}

std::string audit_table(const AuditReport& report) {
  std::size_t width = sizeof("NODE");
  for (const auto& one : report.nodes())
    width = std::max(width, one.node().size());
  const auto size = [](std::uint64_t bytes) {
    return fmt::format("{} KiB", (bytes + 1023) / 1024);
  };
  constexpr auto row = "{:<{}} {:<8} {:>11} {:>11} {:>11} {:>7} {:>13}  {}\n";
  auto text = fmt::format(row, "NODE", width, "REQUESTS", "SPOOL", "WAITING", "ACCESS LOGS", "LOST",
                          "UNCLEAN STOPS", "TARGET");
  for (const auto& one : report.nodes()) {
    text += fmt::format(row, one.node(), width, one.requests(), size(one.spool_bytes()),
                        size(one.waiting_bytes()), size(one.access_log_waiting_bytes()), one.lost(),
                        one.unclean_stops(), audit_column(one.target()));
    if (!one.error().empty()) text += "  error: " + one.error() + "\n";
  }
  return text;
}

int show_audit_state(const order_client& client, bool acknowledges, bool as_json) {
  audit::AuditOrder order;
  order.set_acknowledge(true);
  const auto report = client.send<AuditReport>(acknowledges ? order_call("/v1/audit", order)
                                                            : http::call{"GET", "/v1/audit"});
  if (!report.refusal().empty()) return complain(report.refusal());
  std::cout << (as_json ? boost::json::serialize(assembly::to_object(report)) + '\n'
                        : audit_table(report));
  if (report.missing_nodes().empty()) return done;
  return complain(fmt::format("no answer from {}", fmt::join(report.missing_nodes(), ", ")));
}

void take_audit_order(CLI::App& command, action& chosen, bool acknowledges) {
  const auto words = std::make_shared<audit_words>();
  words->file = file_argument(command);
  command.add_flag("--json", words->as_json, "print one JSON object");
  on_command(command, chosen, [words, acknowledges] {
    return show_audit_state(open_client(*words->file), acknowledges, words->as_json);
  });
}

}  // namespace

void add_audit(CLI::App& app, action& chosen) {
  auto& show = *app.add_subcommand(
      "audit", "Show who did what, from the audit records of all nodes (docs/audit.md).");
  const auto words = std::make_shared<audit_words>();
  words->file = file_argument(show);
  auto& filter = *words->query.mutable_filter();
  show.add_flag("-f,--follow", words->follow, "keep printing new records");
  show.add_option("--last", words->last, "print the last N; without --since, the default is 100")
      ->type_name("N")
      ->check(CLI::Range(1, 1'000'000));
  show.add_option("--since", words->since, "a time, or an age such as 2h")->type_name("WHEN");
  show.add_option("--until", words->until, "a time, or an age such as 2h")->type_name("WHEN");
  show.add_option("--caller,--user", *filter.mutable_caller(),
                  "a user, role, operator, ARN or access key id");
  show.add_option("--bucket", *filter.mutable_bucket(), "only this bucket");
  show.add_option("--prefix", *filter.mutable_prefix(), "only keys that begin like this");
  show.add_option("--operation", *filter.mutable_operation(),
                  "for example DeleteBucket, or '*delete*' in any case");
  show.add_option("--service", *filter.mutable_service(), "s3, iam, sts, admin, console or nfs");
  show.add_option("--request", *filter.mutable_request_id(), "a request id");
  show.add_option("--tenant", *filter.mutable_tenant(), "only what this tenant may see");
  show.add_option("--node", *words->query.mutable_node(), "only the records of this node");
  show.add_flag("--denied", words->denied, "only denials");
  show.add_flag("--failed", words->failed, "only requests with an error");
  show.add_flag("--json", words->as_json, "print each record as one line of JSON");
  show.callback([&chosen, &show, words] {
    if (show.get_subcommands().empty()) chosen = [words] { return show_audit_records(*words); };
  });
  take_audit_order(*show.add_subcommand("status", "Show each node's spool and its lost records."),
                   chosen, false);
  take_audit_order(*show.add_subcommand(
                       "acknowledge", "Reset the counts of lost records, which clears the status."),
                   chosen, true);
}

}  // namespace dunlin::commands
