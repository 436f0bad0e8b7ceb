#include "tests/trials/piece_workload.hpp"

#include "runtime/http/text.hpp"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <utility>

namespace dunlin::testkit {

namespace {

/// Each costs a partition.
constexpr int split_buckets_max = 3;
constexpr int split_attempts = 12;
/// A deletion takes about so many ways from its client to its last piece.
constexpr int ways_of_a_deletion = 24;

bool is_unanswered(const virtual_cluster::answer& seen) {
  return seen.status == 0 || seen.status >= 500 ||
         seen.body.find("<Code>RequestTimeout<") != std::string::npos;
}

std::string version_named_in(const virtual_cluster::answer& seen) {
  for (const auto& header : seen.headers)
    if (http::same_name(header.name, "x-amz-version-id")) return header.value;
  return {};
}

}  // namespace

piece_workload::piece_workload(virtual_cluster& cluster)
    : cluster_{cluster}, random_{cluster.seed() + 3535} {}

void piece_workload::begin() {
  busy_ = true;
  make_bucket();
}

void piece_workload::later(std::chrono::microseconds most, step what) {
  const std::chrono::microseconds wait(random_() % static_cast<std::uint64_t>(most.count() + 1));
  cluster_.time().events().after(wait, std::move(what));
}

void piece_workload::expect(int status, const std::string& method, const std::string& key,
                            const std::string& query, const std::string& body,
                            std::function<void(const answer&)> then) {
  const auto path = "/" + name_ + key;
  cluster_.send(cluster_.any_access_node(random_), method, path, query, body,
                [=, this, then = std::move(then)](const answer& seen) {
                  if (seen.status == status && !stopped_) return then(seen);
                  if (seen.status != status && !is_unanswered(seen))
                    mistakes_.push_back(fmt::format("{} {}?{} answered {} {}", method, path, query,
                                                    seen.status, seen.body));
                  make_bucket();
                });
}

void piece_workload::make_bucket() {
  busy_ = !stopped_ && buckets_ < split_buckets_max;
  if (!busy_) return;
  name_ = fmt::format("pieces-{}", ++buckets_);
  versioned_ = false;
  later(std::chrono::seconds{3}, [this] {
    expect(200, "PUT", "", "", "", [this](const answer&) { split(split_attempts); });
  });
}

// What follows may meet the bucket whole, being cut, or in pieces.
void piece_workload::split(int attempts) {
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::SPLIT);
  order.set_bucket(name_);
  order.set_key("m");
  cluster_.give_order(cluster_.any_access_node(random_), order, [=, this](const auto& report) {
    later(std::chrono::seconds{4}, [=, this, refused = !report.refusal().empty()] {
      if (refused && attempts > 0 && !stopped_) return split(attempts - 1);
      random_() % 2 == 0 ? enable_versions() : race();
    });
  });
}

void piece_workload::enable_versions() {
  expect(200, "PUT", "", "versioning=",
         "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
         [this](const answer&) {
           versioned_ = true;
           expect(200, "PUT", "/z", "", "z", [this](const answer& put) { remove(put); });
         });
}

void piece_workload::race() {
  struct outcome {
    std::optional<answer> put;
    std::optional<int> deleted;
  };
  const auto both = std::make_shared<outcome>();
  const auto ended = [this, both] {
    if (both->put && both->deleted) judge_race(*both->put, *both->deleted);
  };
  cluster_.send(cluster_.any_access_node(random_), "DELETE", "/" + name_, "", "",
                [=](const answer& seen) {
                  both->deleted = is_unanswered(seen) ? 0 : seen.status;
                  ended();
                });
  later(ways_of_a_deletion * cluster_.shape().weather.delay_max, [=, this] {
    cluster_.send(cluster_.any_access_node(random_), "PUT", "/" + name_ + "/z", "", "",
                  [=](const answer& seen) {
                    both->put = seen;
                    ended();
                  });
  });
}

void piece_workload::judge_race(const answer& put, int deleted) {
  if ((put.status == 200 && deleted == 204) || (put.status == 404 && deleted == 409))
    mistakes_.push_back(
        fmt::format("{}: PUT answered {} and DELETE {}", name_, put.status, deleted));
  if (put.status != 200 || deleted != 409) return make_bucket();
  // No piece of a bucket that stays is sealed.
  expect(200, "GET", "", "list-type=2", "", [this, put](const answer&) { remove(put); });
}

void piece_workload::remove(const answer& put) {
  const auto version = version_named_in(put);
  if (versioned_ && (version.empty() || version == "null"))
    mistakes_.push_back(name_ + " has versioning, and its last piece has made no version");
  expect(204, "DELETE", "/z", version.empty() ? "" : "versionId=" + version, "",
         [this](const answer&) { later(std::chrono::seconds{1}, [this] { race(); }); });
}

}  // namespace dunlin::testkit
