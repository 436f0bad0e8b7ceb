#include "tests/trials/watches/file_watch_workload.hpp"

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

static const std::vector<std::string> watched_paths{"watched/file", "watched/current/file"};

file_watch_workload::file_watch_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_((cluster.seed() * 6151) + 13), pause_([this](auto span) {
        return coro::async<bool>{[this, span](auto done) {
          cluster_.time().events().after(span, [done] { done(true); });
        }};
      }) {}

void file_watch_workload::begin() {
  if (random_() % 2 == 0) return;
  editor_.emplace(cluster_, "nfs-editor", random_());
  auto nodes = cluster_.access_nodes();
  std::ranges::rotate(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(random_() % nodes.size()));
  const auto roams = random_() % 3 == 0;
  cache_.emplace(cluster_, writes_,
                 virtual_cache::options{{"files", "watched/", 2s}, std::move(nodes), roams});
  editing_.emplace(run_editor()).start();
}

void file_watch_workload::read() {
  if (cache_ && (cache_->count().is_proven || random_() % 8 == 0)) cache_->read(watched_paths);
}

task<void> file_watch_workload::run_editor() {
  auto& client = editor_->client;
  try {
    const auto root = co_await client.mount("files");
    folder_ = co_await client.mkdir(root, "watched");
    while (cache_) {
      co_await change_one();
      co_await pause_(1ms * (random_() % 6000));
    }
    co_await status_of(client.unmount());  // a repeat finds the session gone
  } catch (const files::refusal& why) {
    mistakes_.push_back("an edit of a watched file failed with " + Error_Name(why.code));
  }
  editor_->channel->disconnect();
}

task<void> file_watch_workload::change_one() {
  auto& client = editor_->client;
  const auto value = std::to_string(++last_value_);
  const auto kind = random_() % 5;
  if (kind == 0) {
    co_await swap_directory(value);
  } else if (kind == 1 && std::exchange(has_file_, false)) {
    co_await judged(watched_paths[0], {std::nullopt}, client.remove(folder_, "file"));
  } else if (kind == 2) {
    co_await store(folder_, "draft", value);
    co_await judged(watched_paths[0], {value}, client.rename(folder_, "draft", folder_, "file"));
    has_file_ = true;
  } else {
    std::vector<write_ledger::value> values{value};
    if (!std::exchange(has_file_, true)) values.emplace(values.begin(), "");
    co_await judged(watched_paths[0], values, store(folder_, "file", value));
  }
}

task<void> file_watch_workload::store(nfs::remote_file directory, std::string name,
                                      std::string value) {
  const auto file = co_await editor_->client.open(directory, name);
  co_await write_patiently(editor_->client, file, 0, value, pause_);
  co_await editor_->client.close(file);
}

task<void> file_watch_workload::swap_directory(std::string value) {
  auto& client = editor_->client;
  const auto next = co_await client.mkdir(folder_, value);
  co_await store(next, "file", value);
  if (std::exchange(has_directory_, true))
    co_await judged(watched_paths[1], {std::nullopt},
                    client.rename(folder_, "current", folder_, "before " + value));
  co_await judged(watched_paths[1], {value}, client.rename(folder_, value, folder_, "current"));
}

task<void> file_watch_workload::judged(std::string key, std::vector<write_ledger::value> values,
                                       task<void> work) {
  std::vector<std::size_t> numbers;
  numbers.reserve(values.size());
  for (const auto& one : values)
    numbers.push_back(writes_.begin(key, one, cluster_.time().now()));
  co_await work;
  for (const auto number : numbers)
    writes_.acknowledge(key, number, cluster_.time().now());
}

void file_watch_workload::stop() {
  if (cache_) stale_reads_ = cache_->stale_reads();
  cache_.reset();
}

void file_watch_workload::finish(findings& found) {
  const auto& topology = cluster_.topology();
  if (editing_ && !topology.nodes_with(topology::role::queue).empty() &&
      topology.options.faults.cache_update_loss == 0)
    found.add_all("usefulness",
                  check_usefulness(cluster_, writes_, "files", watched_paths, stale_reads_));
  found.add_all("bound", stale_reads_);
  found.add_all("files", mistakes_);
}

}  // namespace dunlin::testkit
