// dunlin-nfs PORT EXPORT LOAD BYTES IN_FLIGHT SECONDS [turns]: puts one kind of load on an NFSv4.1
// server at 127.0.0.1, and prints the operations per second. Every write asks for FILE_SYNC.
// The first six loads print "prepared" before that, when they have made their files.
// With `turns`, the first five run once for each line of the standard input, on the same files.
// Each turn prints its operations and its seconds.
//
//   getattr, read, write   one session; each call in flight has a file of 16 MiB, at random offsets
//   open                   opens files of BYTES by name, reads them and closes them
//   create                 creates, writes and closes new files
//   stream                 IN_FLIGHT clients write and read a file of BYTES, with 16 calls each
//   idle                   IN_FLIGHT clients mount, print "mounted", and renew once a minute
//   fill, names            create a directory of BYTES entries, and time operations on it
#include "runtime/crypto/random.hpp"
#include "runtime/monotonic.hpp"
#include "runtime/nfs/client.hpp"
#include "runtime/rpc/channel.hpp"
#include "runtime/sockets/socket_port.hpp"
#include "tools/measure/bench/nfs_names.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <fmt/format.h>
#include <malloc.h>
#include <unistd.h>

#include <iostream>

namespace dunlin {
namespace {

using namespace std::chrono_literals;
namespace asio = boost::asio;
using coro::task;

constexpr std::uint64_t mib = 1U << 20U, file_bytes = 16 * mib, small_files = 100;

[[noreturn]] void fail(const std::string& why) {
  fmt::print(stderr, "dunlin-nfs: {}\n", why);
  std::_Exit(1);
}

task<void> or_fail(task<void> work) {
  try {
    co_await work;
  } catch (const files::refusal& why) {
    fail(fmt::format("the server answered with status {}", static_cast<int>(why.code)));
  } catch (const rpc::bad_xdr&) {
    fail("a reply is malformed");
  }
}

task<void> count_down(task<void> work, std::size_t& left, std::function<void(bool)> done,
                      asio::any_io_executor on) {
  co_await or_fail(std::move(work));
  if (--left == 0) asio::post(on, std::bind_front(done, true));
}

class driver {
public:
  explicit driver(const std::vector<std::string>& words)
      : address_{"127.0.0.1", static_cast<std::uint16_t>(std::stoul(words.at(0)))},
        export_(words.at(1)),
        load_(words.at(2)),
        bytes_(std::stoull(words.at(3))),
        in_flight_(std::stoul(words.at(4))),
        length_(std::stoul(words.at(5))),
        takes_turns_(words.size() > 6) {
    if (takes_turns_ && words[6] != "turns") throw std::invalid_argument(words[6]);
  }

  [[noreturn]] void run() {
    auto all = or_fail(measure());
    asio::post(executor_, [&] { all.start(); });
    for (;;)
      ::pause();
  }

private:
  using job = std::function<task<void>(std::size_t)>;

  coro::async<bool> together(std::size_t count, const job& each) {
    const auto running = std::make_shared<std::vector<task<void>>>();
    return coro::async<bool>{[=, this, left = count](auto done) mutable {
      for (std::size_t i = 0; i < count; ++i)
        running->emplace_back(count_down(each(i), left, done, executor_)).start();
    }};
  }

  coro::async<bool> sleep(std::chrono::nanoseconds span) {
    return coro::async<bool>{[this, span](auto done) {
      const auto timer = std::make_shared<asio::steady_timer>(executor_, span);
      timer->async_wait([timer, done](auto) { done(true); });
    }};
  }

  std::string last_name() const { return fmt::format("bench-{}-{}", ::getpid(), names_); }

  std::string new_name() {
    ++names_;
    return last_name();
  }

  task<void> mount() {
    const auto channel = std::make_shared<rpc::channel>(
        port_, executor_, std::vector{address_},
        []() -> rpc::channel::task { fail("the connection has broken"); });
    auto& client = clients_.emplace_back(std::bind_front(&rpc::channel::send, channel), new_name());
    root_ = co_await client.mount(export_);
  }

  task<void> prepare_file(nfs::client& client, std::uint64_t bytes) {
    auto opening = client.open(root_, new_name());
    const auto file = co_await opening;
    for (std::uint64_t offset = 0; offset < bytes; offset += mib)
      co_await client.write(file, offset, block_);
    // The reads that count are warm on every server, whether or not it keeps written pages.
    for (std::uint64_t offset = 0; load_ == "read" && offset < bytes;
         offset += std::max(bytes_, mib / 16))
      co_await read(client, file, offset, bytes_);
    files_.push_back(file);
  }

  task<void> read(nfs::client& client, const nfs::remote_file& file, std::uint64_t offset,
                  std::uint32_t length) {
    const auto got = co_await client.read(file, offset, length);
    if (got != std::string_view(block_).substr(offset % mib, length))
      fail("a read gave other bytes");
  }

  /// The workers share one open owner, so each has its own files: a close ends the others' open
  /// too.
  task<void> read_small_file(nfs::client& client, std::size_t worker) {
    const auto index = random_.next() % (small_names_.size() / in_flight_) * in_flight_ + worker;
    const nfs::open_options how{.create = std::nullopt, .access = files::share_read};
    auto opening = client.open(root_, small_names_[index], how);
    const auto file = co_await opening;
    co_await read(client, file, 0, bytes_);
    co_await client.close(file);
  }

  task<void> create(nfs::client& client, std::string_view data) {
    auto opening = client.open(root_, new_name());
    const auto file = co_await opening;
    co_await client.write(file, 0, data);
    co_await client.close(file);
  }

  task<void> repeat(std::size_t worker) {
    auto& client = clients_.front();
    const auto& file = files_[worker];
    const auto data = std::string_view(block_).substr(0, bytes_);
    for (; monotonic_now() < began_ + length_; ++operations_) {
      const auto offset = random_.next() % (file_bytes / bytes_) * bytes_;
      if (load_ == "getattr") co_await client.stat(file);
      if (load_ == "read") co_await read(client, file, offset, bytes_);
      if (load_ == "open") co_await read_small_file(client, worker);
      if (load_ == "write") co_await client.write(file, offset, data);
      if (load_ == "create") co_await create(client, data);
    }
  }

  task<void> stream(std::size_t worker) {
    auto& client = clients_[worker / 16];
    const auto& file = files_[worker / 16];
    for (auto offset = worker % 16 * mib; offset < bytes_; offset += 16 * mib, ++operations_)
      co_await client.write(file, offset, block_);
    for (auto offset = worker % 16 * mib; offset < bytes_; offset += 16 * mib, ++operations_)
      co_await read(client, file, offset, mib);
  }

  task<void> idle(std::size_t) {
    fmt::print("mounted\n");
    std::fflush(stdout);
    for (; monotonic_now() < began_ + length_; ++operations_) {
      co_await sleep(60'000ms / clients_.size());
      co_await clients_[operations_ % clients_.size()].renew();
    }
  }

  task<void> fill(std::size_t) {
    while (operations_ < bytes_)
      co_await make_fifo(clients_.front(), root_, operations_++);
  }

  task<void> work_on_names() {
    co_await mount();
    began_ = monotonic_now();
    if (load_ == "names") {
      name_timer timer(clients_.front(), root_, bytes_);
      co_await timer.run(length_);
      co_return;
    }
    root_ = co_await clients_.front().mkdir(root_, "large");
    auto working = together(in_flight_, std::bind_front(&driver::fill, this));
    co_await working;
  }

  /// No call is open between turns, so the only thread may wait for the next line.
  task<void> take_turns() {
    for (std::string line; std::getline(std::cin, line); operations_ = 0) {
      began_ = monotonic_now();
      auto working = together(in_flight_, std::bind_front(&driver::repeat, this));
      co_await working;
      fmt::print("{} {:.6f}\n", operations_, (monotonic_now() - began_) / 1.0s);
      std::fflush(stdout);
    }
    std::_Exit(0);
  }

  task<void> work_on_files() {
    const auto is_idle = load_ == "idle", streams = load_ == "stream";
    const auto filled = load_ == "read" || load_ == "write" ? file_bytes : 0;
    if (!is_idle && !streams && filled == 0 && load_ != "getattr" && load_ != "create" &&
        load_ != "open")
      fail("there is no load " + load_);
    for (std::size_t i = 0; i < in_flight_; ++i) {
      if (i == 0 || is_idle || streams) co_await mount();
      if (!is_idle) co_await prepare_file(clients_.back(), filled);
    }
    while (load_ == "open" &&
           small_names_.size() < std::max<std::uint64_t>(small_files, in_flight_)) {
      co_await create(clients_.front(), std::string_view(block_).substr(0, bytes_));
      small_names_.push_back(last_name());
    }
    if (!is_idle) fmt::print("prepared\n");
    std::fflush(stdout);
    if (takes_turns_ && !is_idle && !streams) co_await take_turns();
    began_ = monotonic_now();
    auto working = is_idle   ? together(1, std::bind_front(&driver::idle, this))
                   : streams ? together(16 * in_flight_, std::bind_front(&driver::stream, this))
                             : together(in_flight_, std::bind_front(&driver::repeat, this));
    co_await working;
  }

  task<void> measure() {
    auto working = load_ == "fill" || load_ == "names" ? work_on_names() : work_on_files();
    co_await working;
    fmt::print("{:.1f}\n", static_cast<double>(operations_) / ((monotonic_now() - began_) / 1.0s));
    std::fflush(stdout);
    std::_Exit(0);
  }

  const sockets::endpoint address_;
  const std::string export_, load_;
  const std::uint64_t bytes_, in_flight_;
  const std::chrono::seconds length_;
  const bool takes_turns_;
  std::shared_ptr<sockets::io_threads> thread_ = std::make_shared<sockets::io_threads>(1);
  asio::any_io_executor executor_ = thread_->executor_for_one();
  std::shared_ptr<sockets::stream_port> port_ =
      std::make_shared<sockets::socket_port>(thread_, nullptr, nullptr);
  crypto::seeded_random random_{1};
  const std::string block_ = random_.bytes(mib);
  std::deque<nfs::client> clients_;
  nfs::remote_file root_;
  std::vector<nfs::remote_file> files_;
  std::vector<std::string> small_names_;
  std::chrono::nanoseconds began_{};
  std::uint64_t names_ = 0, operations_ = 0;
};

}  // namespace
}  // namespace dunlin

int main(int argc, char** argv) try {
  // Otherwise the client's own page faults limit the rate of large reads.
  ::mallopt(M_MMAP_THRESHOLD, 16 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 1 << 30);
  dunlin::driver({argv + 1, argv + argc}).run();
} catch (const std::logic_error&) {
  dunlin::fail("usage: dunlin-nfs PORT EXPORT LOAD BYTES IN_FLIGHT SECONDS [turns]");
}
