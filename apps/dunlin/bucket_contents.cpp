#include "apps/dunlin/bucket_contents.hpp"

#include "actors/s3_gateway/xml.hpp"
#include "apps/assembly/proto_json.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/dunlin/account_client.hpp"
#include "apps/dunlin/customer_client.hpp"
#include "apps/dunlin/follow.hpp"
#include "apps/dunlin/load.hpp"
#include "messages/walks/walks.pb.h"
#include "runtime/monotonic.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

namespace json = boost::json;
using walks::Progress;

/// The value of a parameter that needs none. An order leaves out the empty ones.
constexpr auto flag = "true";
constexpr auto time_advice =
    "give --to a time such as \"2h ago\" or 2027-01-31T12:00:00Z, or use --to-snapshot";

struct contents_options {
  std::string bucket, prefix, time, snapshot;
  unsigned depth = 1;
  bool is_confirmed = false, forces = false, detaches = false, cancels = false, only_shows = false;
  bool rewinds = false, only_plans = false;

  std::string place() const { return bucket + (prefix.empty() ? "" : "/" + prefix); }

  json::value call(const account_client& account, const std::string& method,
                   xml_fields query) const {
    query["prefix"] = prefix;
    return json::parse(account.call_bucket(method, bucket, query));
  }
  Progress progress(const account_client& account, const std::string& method,
                    xml_fields query = {}) const {
    query[rewinds ? "dunlin-rewind" : "dunlin-empty"] = flag;
    Progress read;
    assembly::read_object(call(account, method, std::move(query)), read);
    return read;
  }
};

/// Returns nothing for a key that a terminal or a CSV file cannot show as it is.
std::optional<std::string> plain_key(const std::string& encoded) {
  auto key = plain_text::percent_decoded(encoded).value_or("\n");
  const auto has_controls =
      std::ranges::any_of(key, [](unsigned char one) { return one < ' ' || one == 0x7f; });
  return s3::valid_utf8(key) && !has_controls ? std::optional(std::move(key)) : std::nullopt;
}

std::string quoted_key(const std::string& encoded) {
  return fmt::format("{:?}", plain_text::percent_decoded(encoded).value_or(encoded));
}

// ---- orders ----

void confirm_emptying(const contents_options& of) {
  if (of.is_confirmed) return;
  expect_typed(
      fmt::format("This removes all objects, old versions and uploads {} the bucket {} for "
                  "good. Type the bucket's name to go on: ",
                  of.prefix.empty() ? "of" : fmt::format("that begin with {:?} in", of.prefix),
                  of.bucket),
      of.bucket);
}

std::string progress_text(const contents_options& of, const Progress& done) {
  if (of.rewinds)
    return fmt::format("objects restored: {} ({}), removed: {}", done.restored(),
                       amount(done.bytes()), done.removed());
  return fmt::format("versions and markers removed: {} ({}), uploads aborted: {}", done.removed(),
                     amount(done.bytes()), done.aborted_uploads());
}

Progress await_order(const account_client& account, const contents_options& of, Progress now) {
  constexpr std::chrono::seconds line_pause{5};
  auto shown_at = monotonic_now();
  const auto look = [&] {
    now = of.progress(account, "GET");
    if (now.state() != Progress::RUNNING) return waiting_for{};
    if (monotonic_now() - shown_at > line_pause) {
      std::cerr << progress_text(of, now) << " so far"
                << (now.failure().empty() ? "" : "; retrying after: " + now.failure()) << "\n";
      shown_at = monotonic_now();
    }
    return waiting_for{"running"};
  };
  follow(look, {.pause = std::chrono::milliseconds(100), .prints = false});
  return now;
}

account_output describe_order(const contents_options& of, const Progress& done) {
  account_output out{fmt::format("{}: {}\n", of.place(), progress_text(of, done)),
                     assembly::to_object(done)};
  for (const auto& one : done.first_left())
    out.text += fmt::format("left {}{}: {}\n", quoted_key(one.key()),
                            one.version().empty() ? "" : ", " + one.version(), one.reason());
  if (done.separated() > 0)
    out.failure = fmt::format("{} hard links came back as separate files", done.separated());
  if (done.state() == Progress::RUNNING)
    out.text += "it is running in the cluster; --status shows it, and --cancel stops it\n";
  else if (done.state() == Progress::FAILED)
    out.failure = "the order has stopped: " + done.failure();
  else if (done.state() == Progress::CANCELLED && of.cancels)
    out.text += "it is cancelled\n";
  else if (of.cancels)
    out.text += "it had already ended\n";
  else if (done.state() == Progress::CANCELLED)
    out.failure = "the order was cancelled";
  else if (done.left() > 0 && of.rewinds)
    out.failure =
        fmt::format("{} could not be rewound; --plan lists all that differs", done.left());
  else if (done.left() > 0)
    out.failure = fmt::format("{} could not be removed{}", done.left(),
                              std::cmp_greater(done.left(), done.first_left_size())
                                  ? "; `dunlin bucket inventory` lists all that is left"
                                  : "");
  return out;
}

account_output follow_order(const account_client& account, const contents_options& of,
                            xml_fields query) {
  if (of.cancels) query["cancel"] = flag;
  auto now = of.progress(account, of.only_shows ? "GET" : "POST", query);
  if (!of.only_shows && !of.detaches) now = await_order(account, of, now);
  auto out = describe_order(of, now);
  if (of.rewinds && (now.restored() + now.removed() > 0 || now.state() != Progress::DONE ||
                     !now.undo_snapshot().empty()))
    out.text +=
        fmt::format("to undo it, repeat the command with {}\n",
                    now.undo_snapshot().empty() ? "--to " + plain_text::iso_time(now.begun_ms())
                                                : "--to-snapshot " + now.undo_snapshot());
  return out;
}

account_output empty_contents(const account_client& account, const contents_options& of) {
  if (!of.cancels && !of.only_shows) confirm_emptying(of);
  return follow_order(account, of, {});
}

account_output delete_with_contents(const account_client& account, const contents_options& of) {
  auto out = of.forces ? empty_contents(account, of) : account_output();
  if (!out.failure.empty()) return out;
  account.delete_bucket(of.bucket);
  out.text += "deleted the bucket " + of.bucket + "\n";
  out.json["deleted"] = of.bucket;
  return out;
}

// ---- sizes and the inventory ----

void each_row(const account_client& account, const contents_options& of, xml_fields query,
              const std::function<void(const json::object&)>& visit) {
  do {
    const auto page = of.call(account, "GET", query);
    for (const auto& row : page.at("rows").as_array())
      visit(row.as_object());
    query["after"] = page.at("next").as_string();
  } while (!query["after"].empty() && std::cout);
}

std::string text_in(const json::object& row, std::string_view name) {
  return std::string(row.at(name).as_string());
}

/// Each folder includes those below it, and the first line is the sum of all.
account_output show_folders(const account_client& account, const contents_options& of) {
  const auto top = plain_text::percent_encoded(of.prefix, "/");
  std::map<std::string, std::map<std::string, std::uint64_t>> all{{top, {}}};
  const xml_fields query{{"dunlin-folders", flag}, {"depth", std::to_string(of.depth)}};
  each_row(account, of, query, [&](const json::object& row) {
    const auto name = text_in(row, "name");
    for (auto end = top.size(); end <= name.size(); ++end) {
      if (end > top.size() && name[end - 1] != '/') continue;
      for (auto& sums = all[name.substr(0, end)]; const auto& one : row)
        if (one.value().is_number()) sums[one.key()] += one.value().to_number<std::uint64_t>();
    }
  });
  constexpr auto line = "{:>10} {:>10} {:>12} {:>10} {:>8}  {}\n";
  account_output out{
      fmt::format(line, "OBJECTS", "SIZE", "OLD VERSIONS", "OLD SIZE", "MARKERS", "FOLDER"), {}};
  auto& folders = out.json["folders"].emplace_array();
  for (auto& [name, sums] : all) {
    out.text += fmt::format(line, sums["objects"], amount(sums["bytes"]), sums["old_versions"],
                            amount(sums["old_bytes"]), sums["delete_markers"],
                            of.bucket + "/" + plain_key(name).value_or(name));
    folders.emplace_back(json::value_from(sums)).as_object()["name"] = name;
  }
  return out;
}

/// A spreadsheet would take a bare key for a formula, a number or a date, but never a URI.
account_output write_inventory(const account_client& account, const contents_options& of) {
  std::string head = "uri,encoding,version_id,state,size,last_modified,etag,storage_class\n";
  const auto cell = [](const std::string& text) {
    // The id of an imported version may begin like a formula.
    const auto* guard = text.find_first_of("=+-@") == 0 ? "'" : "";
    return fmt::format(R"("{}{}")", guard, boost::replace_all_copy(text, "\"", "\"\""));
  };
  std::uint64_t rows = 0;
  each_row(account, of, {{"dunlin-inventory", flag}}, [&](const json::object& row) {
    const auto key = plain_key(text_in(row, "key"));
    const auto etag = text_in(row, "etag");
    std::cout << std::exchange(head, "")
              << fmt::format(
                     "{},{},{},{},{},{},{},{}\n",
                     cell("s3://" + of.bucket + "/" + key.value_or(text_in(row, "key"))),
                     key ? "" : "url", cell(text_in(row, "version")), text_in(row, "state"),
                     row.at("size").to_number<std::uint64_t>(), text_in(row, "last_modified"),
                     etag.empty() ? "" : cell('"' + etag + '"'), text_in(row, "storage_class"));
    ++rows;
  });
  if (!(std::cout << head << std::flush))
    throw std::runtime_error("the inventory cannot be written");
  return {"", {{"rows", rows}}};
}

// ---- rewinds ----

account_output show_plan(const account_client& account, const contents_options& of,
                         xml_fields query, const std::string& goal) {
  std::map<std::string, std::uint64_t> counts{{"restore", 0}, {"remove", 0}, {"leave", 0}};
  query["dunlin-rewind-plan"] = flag;
  each_row(account, of, query, [&](const json::object& row) {
    const auto key = text_in(row, "key");
    std::cout << fmt::format("{:<8}{}\n", text_in(row, "action"), quoted_key(key));
    ++counts[text_in(row, "action")];
  });
  account_output out{fmt::format("{} as of {}: {} would come back, and {} would go\n", of.place(),
                                 goal, counts["restore"], counts["remove"]),
                     json::value_from(counts).as_object()};
  if (counts["leave"] > 0)
    out.failure = fmt::format("keys whose past is unknown: {}", counts["leave"]);
  return out;
}

account_output rewind_contents(const account_client& account, contents_options of) {
  of.rewinds = true;
  if (of.cancels || of.only_shows) return follow_order(account, of, {});
  const auto to_ms = past_time(of.time).value_or(0);
  if (to_ms <= 0 && of.snapshot.empty()) throw std::runtime_error(time_advice);
  xml_fields query{{"snapshot", of.snapshot}};
  if (of.snapshot.empty()) query = {{"to", std::to_string(to_ms)}};
  if (!of.only_plans) return follow_order(account, of, query);
  return show_plan(account, of, query,
                   of.snapshot.empty() ? plain_text::iso_time(to_ms) : of.snapshot);
}

}  // namespace

void add_bucket_contents(CLI::App& parent, action& chosen) {
  const auto given = std::make_shared<contents_options>();
  const auto add = [&](const char* name, const char* about, auto run) -> CLI::App& {
    auto& command = add_account_command(
        parent, chosen, name, about,
        [given, run](const account_client& account) { return run(account, *given); },
        with_bucket_client);
    command.add_option("BUCKET", given->bucket, "its name")->required();
    // An unset shell variable must not select the whole bucket.
    if (command.get_name() != "delete")
      command
          .add_option("--prefix", given->prefix,
                      "only the keys that begin with this, such as 2027/")
          ->check(
              [](const std::string& word) { return word.empty() ? "the prefix is empty" : ""; });
    return command;
  };
  const auto add_yes = [&](CLI::App& to) {
    return to.add_flag("--yes", given->is_confirmed, "do not ask for the bucket's name");
  };
  auto& deletion = add("delete", "Delete an empty bucket.", delete_with_contents);
  deletion.add_flag("--force", given->forces, "empty it first");
  add_yes(deletion)->needs("--force");
  auto& emptying = add(
      "empty", "Remove all objects, versions and uploads of a bucket or folder (docs/buckets.md).",
      empty_contents);
  add_yes(emptying);
  auto& rewind =
      add("rewind", "Put a bucket or folder back as it was (docs/rewind.md).", rewind_contents);
  for (auto* one : {&emptying, &rewind}) {
    one->add_flag("--detach", given->detaches, "do not wait for the end");
    one->add_flag("--status", given->only_shows, "only show how far it has come")
        ->excludes("--detach");
    one->add_flag("--cancel", given->cancels, "stop it")->excludes("--detach", "--status");
  }
  rewind.add_option("--to", given->time, "the time, such as \"2h ago\" or 2027-01-31T12:00:00Z")
      ->check([](const std::string& text) { return past_time(text) > 0 ? "" : time_advice; });
  rewind.add_option("--to-snapshot", given->snapshot, "the snapshot, for a file bucket")
      ->excludes("--to");
  rewind.add_flag("--plan", given->only_plans, "only list what would come back, and what would go")
      ->excludes("--detach", "--status", "--cancel");
  add("du", "Show the sizes of a bucket's folders, with old versions apart.", show_folders)
      .add_option("--depth", given->depth, "levels of folders")
      ->check(CLI::Range(0, 64))
      ->capture_default_str();
  add("inventory", "Print all versions of a bucket as CSV.", write_inventory);
}

}  // namespace dunlin::commands
