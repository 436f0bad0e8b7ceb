#include "runtime/disk/timed_disk.hpp"

#include "runtime/monotonic.hpp"

#include <utility>

namespace dunlin {
namespace {

using call_kind = disk_calls::kind;

class timings {
public:
  timings(metrics& counts, std::shared_ptr<disk_calls> calls)
      : by_kind_{&of(counts, "read"), &of(counts, "write"), &of(counts, "sync")},
        calls_(std::move(calls)) {}

  timings for_file(const std::string& path) const {
    auto made = *this;
    made.is_of_pages_ = path.starts_with("extents/");
    return made;
  }

  /// Returns what `call` answers, and notes how long it took.
  template <class Call>
  auto timed(call_kind is, Call call) const {
    const auto running = calls_->begin(is, is_of_pages_, monotonic_exact());
    auto answer = call();
    const auto now = monotonic_exact();
    calls_->end(running, now);
    by_kind_.at(static_cast<std::size_t>(is))->observe(now - running.began);
    return answer;
  }

private:
  static timing& of(metrics& counts, const char* call) {
    return counts.timing("dunlin_disk_seconds", "Duration of file reads, writes and syncs.",
                         {{"call", call}});
  }

  std::array<timing*, 3> by_kind_;
  std::shared_ptr<disk_calls> calls_;
  bool is_of_pages_ = false;
};

class timed_file final : public file {
public:
  timed_file(std::unique_ptr<file> below, const timings& to) : below_(std::move(below)), to_(to) {}

  result<std::string> pread(std::uint64_t offset, std::size_t size) override {
    return to_.timed(call_kind::read, [&] { return below_->pread(offset, size); });
  }
  result<std::size_t> pread(std::uint64_t offset, char* target, std::size_t size) override {
    return to_.timed(call_kind::read, [&] { return below_->pread(offset, target, size); });
  }
  // Not timed: it says nothing of the disk.
  std::optional<std::string> pread_at_hand(std::uint64_t offset, std::size_t size) override {
    return below_->pread_at_hand(offset, size);
  }
  result<void> pwrite(std::uint64_t offset, std::string_view data) override {
    return to_.timed(call_kind::write, [&] { return below_->pwrite(offset, data); });
  }
  result<void> sync() override {
    return to_.timed(call_kind::sync, [&] { return below_->sync(); });
  }
  void start_writing(std::uint64_t offset, std::uint64_t size) override {
    below_->start_writing(offset, size);
  }
  void drop_from_memory(std::uint64_t offset, std::uint64_t size) override {
    below_->drop_from_memory(offset, size);
  }
  result<std::uint64_t> size() override { return below_->size(); }
  result<void> truncate(std::uint64_t size) override { return below_->truncate(size); }
  result<void> punch(std::uint64_t offset, std::uint64_t size) override {
    return below_->punch(offset, size);
  }

private:
  std::unique_ptr<file> below_;
  timings to_;
};

class timed_disk final : public disk {
public:
  timed_disk(disk& below, timings to) : below_(below), to_(std::move(to)) {}

  result<std::unique_ptr<file>> open(const std::string& path, mode how) override {
    auto opened = below_.open(path, how);
    if (!opened) return opened;
    return std::unique_ptr<file>(
        std::make_unique<timed_file>(std::move(*opened), to_.for_file(path)));
  }
  result<bool> exists(const std::string& path) override { return below_.exists(path); }
  result<void> remove(const std::string& path) override { return below_.remove(path); }
  result<void> rename(const std::string& from, const std::string& to) override {
    return below_.rename(from, to);
  }
  result<void> sync_folder(const std::string& folder) override {
    return to_.timed(call_kind::sync, [&] { return below_.sync_folder(folder); });
  }
  result<void> make_folder(const std::string& folder) override {
    return below_.make_folder(folder);
  }
  result<std::vector<std::string>> list(const std::string& folder) override {
    return below_.list(folder);
  }
  result<disk_space> space() override { return below_.space(); }

private:
  disk& below_;
  timings to_;
};

}  // namespace

std::unique_ptr<disk> make_timed_disk(disk& below, metrics& counts,
                                      std::shared_ptr<disk_calls> calls) {
  return std::make_unique<timed_disk>(below, timings(counts, std::move(calls)));
}

}  // namespace dunlin
