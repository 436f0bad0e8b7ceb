#include "tests/trials/files/file_model.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

namespace {

constexpr std::size_t written_span = 6000, paged_length = 40'000;
constexpr std::array model_names{"a", "a.txt", "a-", "b"};

template <class T>
task<void> expect_status(task<T> call, files::Error expected, const char* what,
                         const std::string& path) {
  const auto got = co_await status_of(std::move(call));
  expect_of_files(got == expected, fmt::format("{} of {} gave {} instead of {}", what, path,
                                               Error_Name(got), Error_Name(expected)));
}

}  // namespace

void expect_of_files(bool condition, const std::string& otherwise) {
  if (!condition) throw std::runtime_error{otherwise};
}

task<void> write_patiently(nfs::client& by, nfs::remote_file file, std::uint64_t offset,
                           std::string bytes, const pause_function& pause) {
  for (;;) {
    const auto got = co_await status_of(by.write(file, offset, bytes));
    if (got == files::OK) co_return;
    files::require(got == files::ERR_NOSPC || got == files::ERR_IO, got);
    co_await pause(500ms);
  }
}

task<std::string> read_patiently(nfs::client& by, nfs::remote_file file, std::uint64_t offset,
                                 const pause_function& pause) {
  for (;;) {
    try {
      auto bytes = co_await by.read(file, offset, nfs::io_bytes_max);
      co_return bytes;
    } catch (const files::refusal& why) {
      if (why.code != files::ERR_IO) throw;
    }
    co_await pause(500ms);
  }
}

file_model::file_model(nfs::client& by, const nfs::remote_file& directory, std::uint64_t seed,
                       pause_function pause)
    : client_(by), random_(seed), pause_(std::move(pause)) {
  root_->remote = directory;
  root_->is_directory = true;
}

auto file_model::paths() const -> std::map<std::string, std::shared_ptr<node>> {
  std::map<std::string, std::shared_ptr<node>> all{{"", root_}};
  // A child sorts after its directory, so the loop reaches it.
  for (const auto& [path, one] : all)
    for (const auto& [name, child] : one->children)
      all[path + name + (child->is_directory ? "/" : "")] = child;
  return all;
}

file_model::place file_model::draw_place() {
  for (place at{root_};; at.path += '/', at.parent = at.child) {
    at.name = model_names.at(random_() % model_names.size());
    at.path += at.name;
    const auto found = at.parent->children.find(at.name);
    at.child = found == at.parent->children.end() ? nullptr : found->second;
    if (!at.child || !at.child->is_directory || random_() % 3 == 0) return at;
  }
}

task<void> file_model::step() {
  const auto one = draw_place(), other = draw_place();
  const auto kind = random_() % 12;
  auto work = kind < 2    ? make_directory(one)
              : kind < 6  ? change_file(one)
              : kind < 8  ? remove(one)
              : kind < 11 ? rename(one, other)
                          : link(one, other);
  co_await work;
}

task<void> file_model::make_directory(const place& at) {
  auto call = client_.mkdir(at.parent->remote, at.name);
  if (at.child) {
    co_await expect_status(std::move(call), files::ERR_EXIST, "mkdir", at.path);
    co_return;
  }
  const auto made = std::make_shared<node>();
  made->is_directory = true;
  made->remote = co_await call;
  at.parent->children[at.name] = made;
}

task<void> file_model::write(node& file, std::size_t length_max) {
  const auto offset = random_() % written_span, length = 1 + random_() % length_max;
  const auto bytes = marked_bytes(random_(), length);
  file.bytes.resize(std::max(file.bytes.size(), offset + length));
  file.bytes.replace(offset, length, bytes);
  return write_patiently(client_, file.remote, file.start + offset, bytes, pause_);
}

task<void> file_model::change_file(const place& at) {
  if (at.child && at.child->is_directory) {
    co_await check(*at.child, at.path);
    co_return;
  }
  const auto file = at.child ? at.child : std::make_shared<node>();
  if (!at.child && random_() % 2 == 0) file->start = files::cell_bytes - written_span / 4;
  auto opening =
      client_.open(at.parent->remote, at.name, {at.child ? nfs::unchecked : nfs::guarded});
  file->remote = co_await opening;
  at.parent->children[at.name] = file;
  if (random_() % 3 == 0) {
    file->bytes.resize(random_() % written_span);
    co_await client_.truncate(file->remote, file->start + file->bytes.size());
  }
  const auto needs_fold = random_() % 8 == 0;
  for (int patch = 0; needs_fold && patch < 40; ++patch)
    co_await write(*file, 40);
  const std::size_t length_max = random_() % 4 == 0 ? paged_length : 2000;
  co_await write(*file, length_max);
  co_await check(*file, at.path);
  co_await client_.close(file->remote);
  file->remote = {file->remote.handle};
}

task<void> file_model::remove(const place& at) {
  const auto expected = !at.child                    ? files::ERR_NOENT
                        : at.child->children.empty() ? files::OK
                                                     : files::ERR_NOTEMPTY;
  if (expected == files::OK) at.parent->children.erase(at.name);
  return expect_status(client_.remove(at.parent->remote, at.name), expected, "remove", at.path);
}

task<void> file_model::link(const place& from, const place& to) {
  const auto file = from.child ? from.child : from.parent;
  const auto expected = to.child             ? files::ERR_EXIST
                        : file->is_directory ? files::ERR_ISDIR
                                             : files::OK;
  if (expected == files::OK) to.parent->children[to.name] = file;
  return expect_status(client_.link(file->remote, to.parent->remote, to.name), expected, "link",
                       to.path);
}

task<void> file_model::rename(const place& from, const place& to) {
  const auto expected = [&] {
    if (!from.child) return files::ERR_NOENT;
    if (from.child == to.child) return files::OK;
    if (to.path.starts_with(from.path + "/")) return files::ERR_INVAL;
    if (to.child && to.child->is_directory != from.child->is_directory) return files::ERR_EXIST;
    if (to.child && !to.child->children.empty()) return files::ERR_NOTEMPTY;
    from.parent->children.erase(from.name);
    to.parent->children[to.name] = from.child;
    return files::OK;
  }();
  return expect_status(client_.rename(from.parent->remote, from.name, to.parent->remote, to.name),
                       expected, "rename", from.path);
}

task<void> file_model::check(const node& one, const std::string& path) {
  if (!one.is_directory) {
    auto reading = read_patiently(client_, one.remote, one.start, pause_);
    const auto bytes = co_await reading;
    co_return expect_of_files(bytes == one.bytes, path + " has other bytes");
  }
  auto page = co_await client_.list(one.remote);
  std::ranges::sort(page.names);
  expect_of_files(std::ranges::equal(page.names, one.children, {}, {},
                                     [](const auto& child) { return child.first; }),
                  fmt::format("{} lists {}", path, fmt::join(page.names, ", ")));
}

task<void> file_model::check_all() {
  const auto all = paths();
  for (const auto& one : all)
    co_await check(*one.second, one.first);
}

}  // namespace dunlin::testkit
