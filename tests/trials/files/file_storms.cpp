// The clients of the file workload that need transactions, loans and packs.
#include "runtime/crypto/hash.hpp"
#include "tests/trials/files/file_workload.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

static std::string converted_body(std::size_t index) {
  return marked_bytes(index, 1 + index * 9000);
}
static constexpr std::array converted_keys{"/converted/-", "/converted/a/b", "/converted/a/c/d"};

/// Each client moves only what it has made, so it knows where that is.
task<void> file_workload::rename_in_storms(nfs::client& client, const nfs::remote_file& root) {
  struct wanderer {
    std::string name;
    nfs::remote_file parent, itself;
  };
  std::vector<wanderer> own(3);
  for (auto& one : own) {
    one.name = fmt::format("storm-{}", random_());
    one.parent = root;
    auto making = &one == own.data() ? client.open(root, one.name) : client.mkdir(root, one.name);
    one.itself = co_await making;
    storm_places_.push_back(&one == own.data() ? root : one.itself);
  }
  while (!is_stopping_) {
    auto& one = own[random_() % own.size()];
    const auto to = storm_places_[random_() % storm_places_.size()];
    if (to.handle == one.parent.handle) continue;
    if (&one == own.data() && random_() % 2 == 0) {
      auto creating = client.open(to, one.name);
      const auto victim = co_await creating;
      co_await client.close(victim);
    }
    const auto outcome = co_await status_of(client.rename(one.parent, one.name, to, one.name));
    files::require(outcome == files::OK || (outcome == files::ERR_INVAL && &one != own.data()),
                   outcome);
    const auto left = outcome == files::OK ? std::exchange(one.parent, to) : to;
    const auto found = co_await client.look_up(one.parent, one.name);
    const auto listed = co_await client.list(left);
    expect_of_files(
        found.handle == one.itself.handle && std::ranges::count(listed.names, one.name) == 0,
        "a renamed file has not exactly one name");
    // The clients begin at the same instants, so that their chains meet.
    if (random_() % 3 == 0) co_await pause_(2000ms - 1ms * (cluster_.wall_ms() % 2000));
  }
}

/// The directory grows and shrinks between the pages of its listings.
task<void> file_workload::crowd_a_directory(nfs::client& client, const nfs::remote_file& root) {
  const auto directory = co_await client.mkdir(root, "crowd");
  std::set<std::string> names;
  for (int step = 0; !is_stopping_;) {
    auto lasting = names;
    std::multiset<std::string> listed;
    nfs::directory_page page;
    do {
      const auto name = step++ % 40 < 20 ? std::to_string(random_()) : *names.begin();
      lasting.erase(name);
      auto changing = names.erase(name) > 0
                          ? status_of(client.remove(directory, name))
                          : status_of(client.mkdir(directory, *names.insert(name).first));
      const auto outcome = co_await changing;
      files::require(outcome == files::OK, outcome);
      page = co_await client.list(directory, page.cookie, 300);
      listed.insert(page.names.begin(), page.names.end());
      co_await pause_(600ms);
    } while (page.cookie != 0);
    for (const auto& name : lasting)
      expect_of_files(listed.count(name) == 1, "READDIR misses or repeats an entry");
  }
}

/// Two clients write alternate blocks of one cell, so that the packs and folds of their nodes meet.
task<void> file_workload::patch_a_shared_cell(nfs::client& client, const nfs::remote_file& root) {
  constexpr std::size_t blocks = 24, block_bytes = 96;
  const auto start = patchers_++ * block_bytes;
  auto opening = client.open(root, "patched");
  const auto file = co_await opening;
  std::string expected(2 * blocks * block_bytes, '\0');
  while (!is_stopping_) {
    for (int left = 8; left > 0; --left) {
      const auto skipped = random_() % 2 * (random_() % block_bytes);
      const auto offset = start + random_() % blocks * 2 * block_bytes + skipped;
      const auto bytes = marked_bytes(random_(), block_bytes - skipped);
      expected.replace(offset, bytes.size(), bytes);
      auto writing = write_patiently(client, file, offset, bytes, pause_);
      co_await writing;
    }
    auto reading = read_patiently(client, file, 0, pause_);
    auto found = co_await reading;
    found.resize(expected.size());
    for (auto at = start; at < expected.size(); at += 2 * block_bytes)
      expect_of_files(found.compare(at, block_bytes, expected, at, block_bytes) == 0,
                      "a patch has other bytes after a pack or a fold");
    co_await pause_(1ms * (random_() % 8000));
  }
  co_await client.close(file);
}

task<void> file_workload::split_bucket() {
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::SPLIT);
  order.set_bucket("files");
  for (std::uint64_t splits = 0, wanted = 1 + random_() % 2; splits < wanted && !is_stopping_;) {
    order.set_key(files::shard_key(64 + random_() % 128));
    coro::async<bool> splitting([&](auto done) {
      cluster_.give_order(cluster_.any_access_node(random_), order,
                          [done](const auto& report) { done(report.refusal().empty()); });
    });
    const auto is_taken = co_await splitting;
    splits += is_taken ? 1 : 0;
    co_await pause_(1ms * (random_() % (is_taken ? 20'000 : 3000)));
  }
}

void file_workload::fill_object_bucket() {
  expect_of_files(cluster_.call(cluster_.access_nodes().front(), "PUT", "/converted").status == 200,
                  "no bucket to convert");
  if (encryption_ == encryption::from_the_start)
    expect_of_files(cluster_.call(cluster_.access_nodes().front(), "PUT", "/converted",
                                  "encryption=", encryption_configuration())
                            .status == 200,
                    "the bucket to convert cannot be encrypted");
  // A balancer may choose a node whose cache does not have the bucket's default yet.
  std::vector<http::header> headers;
  if (encryption_ == encryption::from_the_start)
    headers.push_back({"x-amz-server-side-encryption", "AES256"});
  for (std::size_t index = 0; index < converted_keys.size(); ++index)
    expect_of_files(put_with_retries(cluster_, converted_keys.at(index), "", converted_body(index),
                                     headers) == 200,
                    "no object to convert");
}

task<void> file_workload::convert_bucket() {
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CONVERT);
  order.set_bucket("converted");
  for (auto is_done = false; !is_done || !is_stopping_;) {
    co_await pause_(1ms * (random_() % 6000));
    const auto through = cluster_.any_access_node(random_);
    if (!is_done && cluster_.runs(through)) {
      auto ordering = give_bucket_order(cluster_, through, order);
      const auto report = co_await ordering;
      is_done = report.refusal().empty() && report.next().empty();
    }
    const auto index = random_() % converted_keys.size();
    auto getting = s3("GET", converted_keys.at(index), "");
    const auto got = co_await getting;
    expect_of_files(got.status == 200 ? got.body == converted_body(index) : got.status != 404,
                    "a conversion has changed an object");
  }
}

/// Turns the encryption on, or changes the key, while the clients write.
task<void> file_workload::change_keys() {
  std::mt19937_64 random(cluster_.seed() * 7919 + 72);
  for (auto uses_kms = true; !is_stopping_; uses_kms = !uses_kms) {
    for (auto left = 5 + random() % 30; left > 0 && !is_stopping_; --left)
      co_await pause_(1s);
    files::BucketOrder order;
    order.set_action(files::BucketOrder::ENCRYPT);
    order.set_bucket("files");
    order.set_encryption(uses_kms ? "aws:kms" : "AES256");
    const auto through = cluster_.any_access_node(random);
    if (is_stopping_ || !cluster_.runs(through)) continue;
    auto ordering = give_bucket_order(cluster_, through, order);
    co_await ordering;
  }
}

/// Logs are cut and extents are compacted, so one search at the end would miss much.
task<void> file_workload::watch_disks() {
  for (int second = 1; !is_stopping_; ++second) {
    co_await pause_(1s);
    if (second % 20 != 0 && !is_stopping_) continue;
    const auto found = find_plain_text(cluster_);
    expect_of_files(found.empty(), found.empty() ? "" : found.front());
  }
}

task<bool> file_workload::upload_in_parts(const std::string& path, const std::string& body) {
  auto step = s3("POST", path + "?uploads=", "");
  auto said = co_await step;
  if (said.status != 200) co_return false;
  const auto id = "uploadId=" + said.body.substr(said.body.find("<UploadId>") + 10, 32);
  auto part = s3("PUT", path + "?partNumber=1&" + id, body);
  said = co_await part;
  if (said.status != 200) co_return false;
  auto end =
      s3("POST", path + "?" + id,
         "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" +
             crypto::hex(crypto::md5::of(body)) + "</ETag></Part></CompleteMultipartUpload>");
  said = co_await end;
  co_return said.status == 200;
}

}  // namespace dunlin::testkit
