#include "tests/trials/undo/undo_writer.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/files/rules.hpp"
#include "tests/trials/files/copy_requests.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

namespace dunlin::testkit {

using namespace std::chrono_literals;

static std::string header_of(const virtual_cluster::answer& reply, const std::string& name) {
  const auto found = std::ranges::find(reply.headers, name, &http::header::name);
  return found == reply.headers.end() ? "" : found->value;
}

undo_writer::undo_writer(damage_world& world, std::string bucket)
    : world_(world), bucket_(std::move(bucket)) {
  if (bucket_ != "home") return;
  files::BucketOrder order;
  order.set_action(files::BucketOrder::EXPORT);
  order.set_bucket(bucket_);
  order.mutable_files()->add_clients("10.0.0.0/8");
  order.mutable_files()->set_trust_root(true);
  if (const auto report = order_bucket(world.cluster, "n1", order); !report.refusal().empty())
    throw std::runtime_error(report.refusal());
  world.cluster.time().run_for(1s);
  auto& client = mount_.emplace(world.cluster, "undoing").client;
  client.uid = 0;
  client.minor = 2;
  root_ = await_in(world.cluster, client.mount(bucket_));
}

virtual_cluster::answer undo_writer::insist(const std::string& method, const std::string& key,
                                            const std::string& query, const std::string& body,
                                            const std::vector<http::header>& headers,
                                            int tolerated) {
  auto& cluster = world_.cluster;
  for (const auto end = cluster.time().now() + 120s;; cluster.time().run_for(200ms)) {
    auto reply = cluster.call(cluster.any_access_node(world_.random), method,
                              "/" + bucket_ + "/" + key, query, body, headers);
    if (reply.status / 100 == 2 || (tolerated != 0 && reply.status == tolerated)) return reply;
    if (cluster.time().now() >= end || reply.status / 100 == 4)
      throw std::runtime_error(
          fmt::format("{} {}?{} answers {}: {}", method, key, query, reply.status, reply.body));
  }
}

boost::json::array undo_writer::rows(const std::string& query) {
  boost::json::array all;
  std::string after;
  do {
    const auto page =
        boost::json::parse(insist("GET", "", fmt::format("after={}&{}", after, query)).body);
    all.insert(all.end(), page.at("rows").as_array().begin(), page.at("rows").as_array().end());
    after = page.at("next").as_string();
  } while (!after.empty());
  return all;
}

key_states undo_writer::look(key_states& bytes) {
  key_states all;
  bytes.clear();
  for (const auto& row : rows("dunlin-inventory=")) {
    if (row.at("state") != "current") continue;
    const std::string key(row.at("key").as_string());
    auto& state = all[key];
    if (mount_) {
      const auto file = await_in(world_.cluster, mount_->client.stat(find(key)));
      state = fmt::format("mode {:o}, owner {}, ", file.mode(), file.uid());
    }
    if (key.ends_with('/')) continue;
    const auto reply = insist("GET", key);
    bytes[key] = reply.body;
    state +=
        fmt::format("MD5 {}, ETag {}, note {:?}, tags {:?}",
                    crypto::hex(crypto::md5::of(reply.body)), header_of(reply, "ETag"),
                    header_of(reply, "x-amz-meta-note"), header_of(reply, "x-amz-tagging-count"));
  }
  return all;
}

std::string undo_writer::any_key() {
  constexpr std::array folders{"", "a/", "a/deep/", "z/"};
  const auto* folder = folders.at(draw(folders.size()));
  return fmt::format("{}{}", folder, "fmx"[draw(3)]);
}

std::string undo_writer::existing_key() {
  return std::next(expected.begin(), static_cast<std::ptrdiff_t>(draw(expected.size())))->first;
}

std::string undo_writer::new_bytes() {
  constexpr std::array<std::size_t, 4> sizes{900, 20'000, 40'000, 70'000};
  const auto size = sizes.at(draw(sizes.size()));
  return crypto::seeded_random(world_.random()).bytes(size);
}

void undo_writer::put(const std::string& key) {
  const auto& bytes = expected[key] = new_bytes();
  insist("PUT", key, "", bytes, {{"x-amz-meta-note", std::to_string(draw(1000))}});
}

void undo_writer::upload(const std::string& key) {
  const auto& bytes = expected[key] = new_bytes();
  const auto begun = insist("POST", key, "uploads=").body;
  const auto start = begun.find("<UploadId>") + 10;
  const auto id = "uploadId=" + begun.substr(start, begun.find('<', start) - start);
  const auto part = insist("PUT", key, "partNumber=1&" + id, bytes);
  insist("POST", key, id,
         "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" +
             header_of(part, "ETag") + "</ETag></Part></CompleteMultipartUpload>",
         {}, 404);
}

void undo_writer::change_something() {
  const auto choice = expected.size() < 3 ? draw(2) : draw(8);
  if (choice == 0) return put(any_key());
  if (choice == 1) return upload(any_key());
  if (choice > 2) return mount_ ? change_file() : change_object();
  const auto key = existing_key();
  insist("DELETE", key);
  expected.erase(key);
}

void undo_writer::change_object() {
  const auto source = existing_key(), key = any_key();
  // A rewind by versions cannot see a change of tags.
  if (source == key && bucket_ != "kept")
    insist("PUT", key, "tagging=",
           "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>");
  if (source == key) return;
  expected[key] = expected.at(source);
  if (draw(3) > 0) {
    insist("PUT", key, "", "", {{"x-amz-copy-source", bucket_ + "/" + source}});
    return;
  }
  insist(
      "PUT", key, "renameObject=", "",
      {{"x-amz-rename-source", source}, {"x-amz-client-token", std::to_string(world_.random())}});
  expected.erase(source);
}

nfs::remote_file undo_writer::find(const std::string& path) {
  auto found = root_;
  for (const auto& name : files::components_of(path))
    found = await_in(world_.cluster, mount_->client.look_up(found, name));
  return found;
}

void undo_writer::clone(const std::string& source, const std::string& key) {
  if (!expected.contains(key)) put(key);
  const auto& from = expected.at(source);
  auto& to = expected.at(key);
  copied_range range;
  if (draw(2) == 0) range = {.source_offset = draw(from.size()), .offset = draw(to.size() + 100)};
  const auto source_file = find(source), file = find(key);
  try {
    await_in(world_.cluster,
             mount_->client.call(copying(nfs::op::clone, source_file, file, range)));
  } catch (const files::refusal& why) {
    if (why.code != files::ERR_XDEV) throw;
    await_in(world_.cluster, mount_->client.call(copying(nfs::op::copy, source_file, file, range)));
  }
  const auto bytes = from.substr(range.source_offset);
  to.resize(std::max<std::size_t>(to.size(), range.offset + bytes.size()));
  to.replace(range.offset, bytes.size(), bytes);
}

void undo_writer::change_file() {
  auto& client = mount_->client;
  const auto path = existing_key(), other = any_key();
  const auto folder = path.substr(0, path.rfind('/') + 1);
  const auto choice = draw(6);
  if (choice == 0) {
    auto what = nfs::on(find(draw(2) == 0 || folder.empty() ? path : folder));
    nfs::write_bitmap(what.add(nfs::op::setattr).fixed(nfs::remote_file().state),
                      nfs::bitmap_of({nfs::attr::mode}));
    what.out.u32(4).u32(0700 + draw(0100));
    await_in(world_.cluster, client.call(what));
  } else if (choice == 1) {
    const auto patch = new_bytes().substr(0, 500);
    const auto offset = draw(400);
    await_in(world_.cluster, client.write(find(path), offset, patch));
    expected.at(path).replace(offset, patch.size(), patch);
  } else if (choice == 2 && !folder.empty()) {
    const auto top = path.substr(0, path.find('/')), name = fmt::format("moved{}", world_.random());
    await_in(world_.cluster, client.rename(root_, top, root_, name));
    for (auto& [key, bytes] : std::exchange(expected, {}))
      expected[key.starts_with(top + "/") ? name + key.substr(top.size()) : key] = std::move(bytes);
  } else if (path != other) {
    clone(path, other);
  }
}

}  // namespace dunlin::testkit
