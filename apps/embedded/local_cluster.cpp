#include "apps/embedded/local_cluster.hpp"

#include "apps/embedded/include/dunlin/client.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/monotonic.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <utility>
#include <vector>

namespace dunlin::embedded {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

namespace {

constexpr int nodes_max = 16;
constexpr std::size_t ports_of_node = 4;
constexpr auto ready_within = 60s;

int copies_among(int nodes) { return nodes < 3 ? 1 : 3; }

std::string node_text(const std::string& name, std::string_view roles, const std::uint16_t* ports) {
  return fmt::format(
      "[[node]]\nname = \"{}\"\nroles = [{}]\n"
      "s3 = \"127.0.0.1:{}\"\ncontrol = \"127.0.0.1:{}\"\nbulk = \"127.0.0.1:{}\"\n"
      "admin = \"127.0.0.1:{}\"\n",
      name, roles, ports[0], ports[1], ports[2], ports[3]);
}

topology::cluster describe(const fs::path& folder, const local_shape& shape,
                           const free_ports& ports) {
  auto read = topology::read_text(shape.text(ports.numbers()), (folder / "cluster.toml").string());
  if (!read.read) throw std::logic_error(read.mistakes.front().render());
  return std::move(*read.read);
}

/// Nodes that the folder holds data of.
int nodes_in(const fs::path& folder) {
  int found = 0;
  while (found < nodes_max && fs::exists(folder / fmt::format("n{}", found + 1)))
    ++found;
  return found;
}

}  // namespace

void log_into(const fs::path& folder) {
  struct shared_file {
    std::mutex guard;
    std::ofstream out;
  };
  auto file = std::make_shared<shared_file>();
  file->out.open(folder / "log", std::ios::app);
  log::set_sink([file](log::level, const std::string& line) {
    const std::scoped_lock held{file->guard};
    file->out << line << std::endl;
  });
}

std::string last_error_in(const fs::path& folder) {
  std::string found = "it has logged no error";
  std::ifstream log{folder / "log"};
  for (std::string line; std::getline(log, line);)
    if (line.find(R"("level":"error")") != std::string::npos) found = line;
  return found;
}

void local_shape::check() const {
  if (nodes < 1 || nodes > nodes_max)
    throw std::runtime_error(fmt::format("a cluster has 1 to {} nodes, not {}", nodes_max, nodes));
}

std::size_t local_shape::ports() const {
  return ports_of_node * static_cast<std::size_t>(nodes) + (for_tests ? ports_of_node + 2 : 0);
}

std::string local_shape::text(const std::vector<std::uint16_t>& free) const {
  auto all = fmt::format(
      "[cluster]\nname = \"embedded\"\nfolder = \".\"\n"
      "[objects]\nreplicas = {0}\n[metadata]\nreplicas = {0}\n",
      copies_among(nodes));
  if (for_tests)
    all += "heartbeat = \"50ms\"\nelection = \"250ms\"\n[wal]\nsegment_bytes = \"2MiB\"\n";
  const auto* next = free.data();
  for (int i = 0; i < nodes; ++i, next += ports_of_node)
    all +=
        node_text(fmt::format("n{}", i + 1), R"("database", "storage", "access", "queue")", next);
  if (!for_tests) return all;
  return all + node_text(door_node, R"("access")", next) +
         fmt::format("nfs = \"127.0.0.1:{}\"\nconsole = \"127.0.0.1:{}\"\n", next[ports_of_node],
                     next[ports_of_node + 1]);
}

home::home(const std::string& wish) : path_(wish), temporary_(wish.empty()) {
  if (temporary_) {
    auto pattern = (fs::temp_directory_path() / "dunlin-XXXXXX").string();
    if (::mkdtemp(pattern.data()) == nullptr)
      throw std::runtime_error("no folder can be made in " + fs::temp_directory_path().string());
    path_ = pattern;
  }
  fs::create_directories(path_);
  path_ = fs::canonical(path_);
}

home::~home() {
  std::error_code ignored;
  if (temporary_) fs::remove_all(path_, ignored);
}

local_cluster::local_cluster(const local_shape& wish, const std::string& folder_wish)
    : folder(folder_wish) {
  wish.check();
  const auto former = nodes_in(folder.path());
  if (former != 0 && former != wish.nodes)
    throw std::runtime_error(fmt::format("{} holds a cluster of {} nodes, not {}",
                                         folder.path().string(), former, wish.nodes));
  log_into(folder.path());
  of = describe(folder.path(), wish, ports.emplace(wish.ports()));
  crypto::system_random random;
  if (const auto made = assembly::init_cluster(of, random); !made.error.empty())
    throw std::runtime_error(made.error);
  const auto read = assembly::read_credentials(of);
  if (!read) throw std::runtime_error("cannot read " + assembly::credentials_file(of));
  keys = *read;
  members.resize(of.nodes.size());
  for (int i = 0; std::cmp_less(i, members.size()); ++i)
    start(i);
}

void local_cluster::start(int number) {
  auto& place = members.at(static_cast<std::size_t>(number));
  if (place) return;
  auto started = member::start(of, node(number).name);
  if (!started)
    throw std::runtime_error(fmt::format("node {} does not start ({}): {}", number,
                                         to_string(started.error()), last_error_in(folder.path())));
  place = std::move(*started);
}

void local_cluster::wait_until_ready(int number) const {
  const auto deadline = monotonic_now() + ready_within;
  client asks{endpoint(number), keys.access_key, keys.secret_key};
  while (true) {
    try {
      asks.buckets();
      return;
    } catch (const std::runtime_error& why) {
      if (monotonic_now() > deadline)
        throw std::runtime_error(
            fmt::format("node {} takes no requests yet: {}", number, why.what()));
    }
    std::this_thread::sleep_for(50ms);
  }
}

void local_cluster::wait_if_quorate() const {
  const auto nodes = static_cast<int>(members.size());
  const auto stopped = std::count(members.begin(), members.end(), nullptr);
  if (stopped > copies_among(nodes) / 2) return;
  for (int i = 0; i < nodes; ++i)
    if (members[static_cast<std::size_t>(i)]) wait_until_ready(i);
}

}  // namespace dunlin::embedded
