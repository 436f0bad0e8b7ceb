/// The load `names` of dunlin-nfs: the times of single operations on small and large directories.
#pragma once

#include "runtime/nfs/client.hpp"

#include <chrono>
#include <map>
#include <random>

namespace dunlin {

/// A FIFO needs only one operation.
inline coro::task<nfs::response> make_fifo(nfs::client& by, const nfs::remote_file& directory,
                                           std::uint64_t name) {
  auto what = nfs::on(directory);
  what.add(nfs::op::create).u32(files::FIFO).opaque(std::to_string(name)).u32(0).u32(0);
  return by.call(what);
}

class name_timer {
public:
  name_timer(nfs::client& by, const nfs::remote_file& root, std::uint64_t entries)
      : by_(by), root_(root), entries_(entries) {}

  /// Needs the directory of the load `fill`. It prints each kind's median and p99 in µs.
  coro::task<void> run(std::chrono::seconds length) {
    const auto large = co_await by_.look_up(root_, "large");
    const auto small = co_await directory_in_half(0), near = co_await directory_in_half(0),
               far = co_await directory_in_half(1);
    for (std::uint64_t name = 0; name < 100; ++name)
      co_await make_fifo(by_, small, name);
    // The empty directory lies in the same partition as the large one.
    const auto large_inode = co_await by_.stat(large);
    co_await directory_in_half(half_of(large_inode));
    const auto empty = last_name_;
    for (const auto end = clock::now() + length; clock::now() < end;) {
      co_await use(small, 100, "small");
      co_await use(large, entries_, "large");
      co_await rename_and_back("rename_near", small, "0", near);
      co_await rename_and_back("rename_far", small, "0", far);
      co_await rename_and_back("rename_empty", root_, empty, root_);
      co_await rename_and_back("rename_large", root_, "large", root_);
    }
    for (auto& [kind, all] : times_) {
      std::ranges::sort(all);
      fmt::print("{} {} {}\n", kind, all[all.size() / 2].count() / 1000,
                 all[all.size() * 99 / 100].count() / 1000);
    }
  }

private:
  using clock = std::chrono::steady_clock;

  static std::uint32_t half_of(const files::Inode& file) {
    return 2 * files::shard_of(file.number()) / files::shard_count;
  }

  coro::task<nfs::remote_file> directory_in_half(std::uint32_t half) {
    for (;;) {
      last_name_ = std::to_string(random_());
      auto made = co_await by_.mkdir(root_, last_name_);
      const auto inode = co_await by_.stat(made);
      if (half_of(inode) == half) co_return made;
    }
  }

  void lap(const std::string& kind) {
    const auto now = clock::now();
    times_[kind].push_back(now - std::exchange(began_, now));
  }

  coro::task<void> use(const nfs::remote_file& directory, std::uint64_t entries, const char* size) {
    const auto old_name = std::to_string(random_() % entries), new_name = std::to_string(random_());
    auto creating = by_.open(directory, new_name);
    began_ = clock::now();
    co_await by_.look_up(directory, old_name);
    lap(std::string("look-up_") + size);
    const auto file = co_await creating;
    lap(std::string("create_") + size);
    co_await by_.close(file);
    co_await by_.remove(directory, new_name);
  }

  coro::task<void> rename_and_back(const char* kind, const nfs::remote_file& from,
                                   std::string_view name, const nfs::remote_file& to) {
    began_ = clock::now();
    co_await by_.rename(from, name, to, "moved");
    lap(kind);
    co_await by_.rename(to, "moved", from, name);
    lap(kind);
  }

  nfs::client& by_;
  const nfs::remote_file& root_;
  std::uint64_t entries_;
  std::mt19937_64 random_{std::random_device()()};
  std::string last_name_;
  clock::time_point began_;
  std::map<std::string, std::vector<std::chrono::nanoseconds>> times_;
};

}  // namespace dunlin
