#include "tests/trials/events/event_ledger.hpp"

#include "actors/partition/machine/event_rows.hpp"
#include "apps/testkit/text.hpp"
#include "tests/trials/state_checks.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;

std::string notification_rule(const std::string& target, const std::string& prefix,
                              const std::vector<std::string>& events) {
  return fmt::format(
      "<QueueConfiguration><Queue>arn:aws:sqs:us-east-1:000000000000:{}</Queue><Event>s3:{}</Event>"
      "<Filter><S3Key><FilterRule><Name>prefix</Name><Value>{}</Value></FilterRule></S3Key></"
      "Filter></QueueConfiguration>",
      target, fmt::join(events, "</Event><Event>s3:"), prefix);
}

virtual_cluster::answer put_notifications(virtual_cluster& cluster, const std::string& bucket,
                                          const std::string& rules,
                                          std::vector<http::header> headers) {
  return cluster.call(cluster.access_nodes().front(), "PUT", "/" + bucket, "notification=",
                      "<NotificationConfiguration>" + rules + "</NotificationConfiguration>",
                      std::move(headers));
}

void enable_versioning(virtual_cluster& cluster, const std::string& bucket) {
  const auto said = cluster.call(
      cluster.access_nodes().front(), "PUT", "/" + bucket,
      "versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  if (said.status != 200) throw std::runtime_error("versioning cannot be enabled: " + said.body);
}

std::vector<std::string> check_event_rows(kv_store& state) {
  std::set<std::string> rows, indexed;
  std::uint64_t bytes = 0, counted = 0;
  state.scan(machine::event_table, "", [&](auto row, auto value) {
    bytes += (2 * row.size()) + value.size();
    return rows.emplace(row).second;
  });
  state.scan(machine::event_index, "", [&](auto, auto row) {
    indexed.emplace(row);
    return true;
  });
  const auto held = state_of(state);
  for (const auto& one : held.backlogs()) {
    counted += one.rows();
    bytes -= one.bytes();
  }
  if (rows == indexed && counted == rows.size() && bytes == 0) return {};
  return {fmt::format("partition {} has {} events, but indexes {} and counts {}", held.partition(),
                      rows.size(), indexed.size(), counted)};
}

event_ledger::event_ledger(virtual_cluster& cluster) : cluster_(cluster) {
  cluster.targets().consumer = [this](const auto&, const outlets::message& what) {
    return take(what);
  };
}

bool event_ledger::take(const outlets::message& what) {
  const auto field = [&](const std::string& name) {
    return between(what.body, '"' + name + "\":\"", "\"");
  };
  if (!what.body.starts_with(R"({"Records")")) {
    if (field("Event") == "dunlin:EventsDropped")
      dropped[what.id] =
          std::max(dropped[what.id], std::stoul(between(what.body, "\"Count\":", ",")));
    if (on_other) on_other(what);
    return true;
  }
  event one{"/" + field("name") + "/" + field("key"),
            field("eventName"),
            field("sequencer"),
            field("versionId"),
            field("x-amz-request-id"),
            what.body};
  if (one.path.starts_with(refused_prefix)) return false;
  if (!ids_.insert(what.id).second) return true;
  if (const auto before = std::exchange(last_sequencers_[one.path], one.sequencer);
      before >= one.sequencer)
    mistakes.push_back(
        fmt::format("the event {} of {} came after {}", one.sequencer, one.path, before));
  events.push_back(std::move(one));
  return true;
}

void event_ledger::note_write(const std::string& path, const virtual_cluster::answer& said) {
  if (said.status / 100 == 2 && !path.starts_with(lossy_prefix))
    requests_[path].push_back(
        std::ranges::find(said.headers, "x-amz-request-id", &http::header::name)->value);
}

void event_ledger::drain() {
  const auto has_events = [this](partition_id id) {
    const auto leader = cluster_.leader_of(id);
    const auto state = leader.empty() ? nullptr : cluster_.state(leader, id);
    return !state || std::ranges::any_of(state_of(*state).backlogs(), &v1::EventBacklog::rows);
  };
  for (const auto end = cluster_.time().now() + 90s;
       std::ranges::any_of(cluster_.bucket_partitions(), has_events);
       cluster_.time().run_for(200ms))
    if (cluster_.time().now() >= end)
      return mistakes.push_back("events still wait 90 s after the last fault");
}

void event_ledger::check_writes() {
  for (const auto& written : requests_) {
    auto next = events.begin();
    for (const auto& request : written.second) {
      const auto belongs = [&](const event& one) {
        return one.path == written.first && one.request == request;
      };
      next = std::find_if(next, events.end(), belongs);
      if (next != events.end()) continue;
      mistakes.push_back(
          fmt::format("the event of the request {} for {} {}", request, written.first,
                      std::ranges::any_of(events, belongs) ? "came too early" : "is missing"));
      break;
    }
  }
}

void event_ledger::check_versions(const std::string& bucket) {
  auto listing =
      cluster_.call(cluster_.access_nodes().front(), "GET", "/" + bucket, "versions=").body;
  std::set<std::string> silent;
  for (std::size_t at = 0; (at = listing.find("<Key>", 1)) != std::string::npos;) {
    listing.erase(0, at);
    silent.insert(fmt::format("/{}/{} {}", bucket, between(listing, "<Key>", "<"),
                              between(listing, "<VersionId>", "<")));
  }
  for (const auto& one : events)
    if (one.path.starts_with("/" + bucket + "/") && silent.erase(one.path + " " + one.version) == 0)
      mistakes.push_back("no write belongs to the event " + one.json);
  std::uint64_t announced = 0;
  for (const auto& [id, count] : dropped)
    announced += count;
  const auto lost = std::erase_if(
      silent, [this](const std::string& one) { return one.starts_with(lossy_prefix); });
  if (lost > announced || (lost == 0 && announced > 0))
    mistakes.push_back(fmt::format("{} events were dropped, and {} announced", lost, announced));
  for (const auto& one : silent)
    mistakes.push_back("the version " + one + " has no event");
}

std::vector<std::string> event_ledger::finish(const std::string& versioned_bucket) {
  drain();
  check_writes();
  check_versions(versioned_bucket);
  return mistakes;
}

}  // namespace dunlin::testkit
