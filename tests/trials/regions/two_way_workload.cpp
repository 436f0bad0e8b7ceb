#include "tests/trials/regions/two_way_workload.hpp"

#include "actors/partition/machine/context.hpp"
#include "runtime/crypto/random.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

static constexpr std::array two_way_keys{"a", "b", "c", "d"};

void two_way_workload::begin() {
  for (const auto& one : sides_) {
    world_.make_versioned(one.region, one.bucket);
    if (random_() % 2 == 0) world_.encrypt_by_default(one.region, one.bucket);
  }
  for (std::size_t index = 0; index < sides_.size(); ++index)
    world_.must(sides_.at(index).region, "PUT", "/" + sides_.at(index).bucket + "?replication=",
                replication_configuration(replication_rule(sides_.at(1 - index).bucket)));
  for (const auto& one : sides_) {
    tasks_.emplace_back(write(one)).start();
    tasks_.emplace_back(stall(one)).start();
  }
}

coro::async<virtual_cluster::answer> two_way_workload::send(const side& to,
                                                            const std::string& method,
                                                            const std::string& key,
                                                            const std::string& query,
                                                            const std::string& body) {
  const auto doors = world_.nodes_of(to.region);
  const auto door = doors[random_() % doors.size()];
  const auto path = "/" + to.bucket + (key.empty() ? "" : "/" + key);
  return coro::async<virtual_cluster::answer>(
      [=, this](auto done) { world_.send(door, method, path, query, body, done); });
}

coro::async<bool> two_way_workload::rest(std::chrono::milliseconds span) {
  // Both sides wake together, so that some of their versions have the same time.
  const auto wait = span - (world_.time().now() % span);
  return coro::async<bool>(
      [this, wait](auto done) { world_.time().events().after(wait, [done] { done(true); }); });
}

task<void> two_way_workload::upload(side to, std::string key, std::string body) {
  auto beginning = send(to, "POST", key, "uploads=", "");
  auto said = co_await beginning;
  if (said.status != 200) co_return;
  const auto id = "uploadId=" + said.body.substr(said.body.find("<UploadId>") + 10, 32);
  auto sending = send(to, "PUT", key, "partNumber=1&" + id, body);
  said = co_await sending;
  if (said.status != 200) co_return;
  auto ending = send(to, "POST", key, id,
                     "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" +
                         header_of(said, "ETag") + "</ETag></Part></CompleteMultipartUpload>");
  co_await ending;
}

task<void> two_way_workload::write(side to) {
  while (!is_stopping_) {
    const std::string key = two_way_keys.at(random_() % two_way_keys.size());
    const auto choice = random_() % 10;
    const auto body = crypto::seeded_random(random_()).bytes(choice == 0 ? 20'000 : 40);
    if (choice == 1) {
      co_await upload(to, key, body);
    } else {
      auto writing = choice > 7 ? send(to, "DELETE", key, "", "") : send(to, "PUT", key, "", body);
      co_await writing;
    }
    co_await rest(700ms);
  }
}

task<void> two_way_workload::stall(side into) {
  const auto denial = fmt::format(
      R"({{"Statement":{{"Effect":"Deny","Principal":"*","Action":"s3:Replicate*","Resource":"arn:aws:s3:::{}/*"}}}})",
      into.bucket);
  while (!is_stopping_) {
    auto changing = random_() % 3 == 0 ? send(into, "PUT", "", "policy=", denial)
                                       : send(into, "DELETE", "", "policy=", "");
    co_await changing;
    co_await rest(3s);
  }
}

std::map<std::string, std::vector<std::string>> two_way_workload::versions_in(const side& of) {
  std::map<std::string, std::vector<std::string>> all;
  const auto prefix = keys::bucket(world_.id_of(of.bucket));
  const auto rows = world_.rows_in(of.region);
  for (const auto& [row, value] : rows.of(table::objects)) {
    if (!row.starts_with(prefix)) continue;
    const auto one = machine::context::parse<v1::ObjectRecord>(value);
    all[keys::read_tail(row).value().key].push_back(
        fmt::format("{} {}", one.modified_ms(), one.delete_marker() ? "marker" : one.etag()));
  }
  return all;
}

std::string two_way_workload::read_current(const side& of, const std::string& key) {
  auto said = world_.s3(of.region, "GET", "/" + of.bucket + "/" + key);
  for (int attempt = 0; attempt < 10 && said.status != 200 && said.status != 404; ++attempt) {
    world_.time().run_for(500ms);
    said = world_.s3(of.region, "GET", "/" + of.bucket + "/" + key);
  }
  return said.status == 200 ? said.body : std::to_string(said.status);
}

std::vector<std::string> two_way_workload::check() {
  for (const auto& one : sides_)
    world_.must(one.region, "DELETE", "/" + one.bucket + "?policy=");
  for (const auto& one : sides_)
    world_.await_shipped(one.region);
  auto left = versions_in(sides_[0]), right = versions_in(sides_[1]);
  std::vector<std::string> wrong;
  for (const std::string key : two_way_keys) {
    const auto complain = [&](std::string_view what) {
      wrong.push_back(fmt::format("the key {} {}: left has {}, right has {}", key, what,
                                  fmt::join(left[key], ", "), fmt::join(right[key], ", ")));
    };
    const auto time_of = [](const std::string& version) { return std::stoll(version); };
    // Two delete markers of one millisecond count as one replica, so duplicates are left out.
    if (std::set(left[key].begin(), left[key].end()) !=
        std::set(right[key].begin(), right[key].end()))
      complain("has other versions");
    else if (left[key].empty())
      continue;
    else if (left[key].front() != right[key].front())
      complain("has two current versions");
    else if (time_of(left[key].front()) < time_of(std::ranges::max(left[key], {}, time_of)))
      complain("hides a newer version");
    else if (read_current(sides_[0], key) != read_current(sides_[1], key))
      complain("reads differently");
  }
  return wrong;
}

}  // namespace dunlin::testkit
