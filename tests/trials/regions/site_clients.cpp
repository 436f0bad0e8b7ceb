#include "tests/trials/regions/site_clients.hpp"

#include "messages/bucket_hash.hpp"
#include "runtime/crypto/random.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

std::string body_of_path(const std::string& path) {
  const auto hash = bucket_hash(path);
  return crypto::seeded_random(hash).bytes(hash % 8 == 0 ? 33'000 + (hash % 40'000) : hash % 200);
}

void site_clients::begin(const std::vector<std::string>& regions) {
  is_stopping_ = false;
  doors_.clear();
  for (const auto& region : regions)
    std::ranges::copy(world_.nodes_of(region), std::back_inserter(doors_));
  for (const auto* bucket : {"plain", "plain", "kept", "tree"})
    tasks_.emplace_back(write_new_keys(bucket)).start();
  for (const auto* key : rotated_keys)
    tasks_.emplace_back(rotate(key)).start();
}

void site_clients::mount() {
  for (std::size_t number = 0; number < 3; ++number)
    tasks_
        .emplace_back(shuffle_files(
            mounts_.emplace_back(world_, fmt::format("mount-{}", number), number).client))
        .start();
}

bool site_clients::finished() const { return std::ranges::all_of(tasks_, &task<void>::done); }

coro::async<virtual_cluster::answer> site_clients::send(const std::string& method,
                                                        const std::string& path,
                                                        const std::string& query,
                                                        const std::string& body) {
  return coro::async<virtual_cluster::answer>([=, this](auto done) {
    world_.send(doors_[random_() % doors_.size()], method, path, query, body, done);
  });
}

coro::async<bool> site_clients::rest() {
  // The clients wake together, so that few requests are enough for races between them.
  const auto now = world_.time().now();
  const auto span = 1ms * (1 + (random_() % 60)) + (now < hurried_until_ ? 0s : 1s - (now % 1s));
  return coro::async<bool>(
      [this, span](auto done) { world_.time().events().after(span, [done] { done(true); }); });
}

task<bool> site_clients::upload_in_one_part(const std::string& path) {
  auto beginning = send("POST", path, "uploads=", "");
  auto said = co_await beginning;
  if (said.status != 200) co_return false;
  const auto id = "uploadId=" + said.body.substr(said.body.find("<UploadId>") + 10, 32);
  auto sending = send("PUT", path, "partNumber=1&" + id, body_of_path(path));
  said = co_await sending;
  co_await rest();
  const auto aborts = random_() % 4 == 0;
  if (said.status != 200 || is_stopping_) co_return false;
  auto ending =
      aborts ? send("DELETE", path, id, "")
             : send("POST", path, id,
                    "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" +
                        header_of(said, "ETag") + "</ETag></Part></CompleteMultipartUpload>");
  said = co_await ending;
  co_return said.status == 200;
}

task<void> site_clients::write_new_keys(std::string bucket) {
  while (!is_stopping_) {
    const auto path = fmt::format("/{}/{}/{}", bucket, "bhtx"[random_() % 4], written.size());
    auto& acknowledged = written[path];
    auto is_done = false;
    if (random_() % 8 == 0) {
      is_done = co_await upload_in_one_part(path);
    } else {
      auto putting = send("PUT", path, "", body_of_path(path));
      const auto said = co_await putting;
      is_done = said.status == 200;
    }
    if (is_done) acknowledged = world_.wall_ms();
    co_await rest();
  }
}

task<void> site_clients::rotate(std::string key) {
  for (std::string former; !is_stopping_;) {
    auto putting = send("PUT", "/kept/" + key, "", std::to_string(random_()));
    const auto said = co_await putting;
    if (said.status == 200) {
      auto deleting = send("DELETE", "/kept/" + key, "versionId=" + former, "");
      if (!std::exchange(former, header_of(said, "x-amz-version-id")).empty()) co_await deleting;
    }
    auto overwriting = send("PUT", "/plain/" + key, "", std::to_string(random_()));
    if (!is_stopping_) co_await overwriting;
    co_await rest();
  }
}

task<void> site_clients::shuffle_files(nfs::client& client) {
  auto mounting = client.mount("tree");
  std::vector<nfs::remote_file> places(1);
  places[0] = co_await mounting;
  const auto name = fmt::format("nfs-{}", random_());
  const auto file = co_await client.open(places[0], name);
  for (std::size_t at = 0; !is_stopping_;) {
    auto making = client.mkdir(places[random_() % places.size()], std::to_string(random_()));
    const auto made = co_await making;
    places.push_back(made);
    const auto from = std::exchange(at, random_() % places.size());
    co_await client.rename(places[from], name, places[at], name);
    auto writing =
        client.write(file, random_() % 50'000, body_of_path(std::to_string(random_())) + "x");
    co_await writing;
    co_await rest();
  }
}

}  // namespace dunlin::testkit
