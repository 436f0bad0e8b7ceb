#include "apps/assembly/whole_file.hpp"
#include "apps/backup/shelf.hpp"

#include <fmt/format.h>

#include <stdexcept>
#include <utility>

namespace dunlin::backup {

namespace {

class disk_shelf final : public shelf {
public:
  disk_shelf(std::shared_ptr<disk> storage, std::string shown)
      : disk_{std::move(storage)}, shown_{std::move(shown)} {}

  void put(const std::string& name, const std::string& bytes) override {
    if (const auto done = assembly::write_whole_file(*disk_, name, bytes); !done)
      fail("write", name, done.error());
  }

  std::optional<std::string> get(const std::string& name) override {
    auto from = disk_->open(name, disk::mode::read);
    if (!from && from.error() == ec::not_found) return std::nullopt;
    const auto size = from ? (*from)->size() : from.error();
    if (!size) fail("read", name, size.error());
    auto bytes = (*from)->pread(0, std::min<std::uint64_t>(*size, shelved_bytes_max));
    if (!bytes) fail("read", name, bytes.error());
    return std::move(*bytes);
  }

  void remove(const std::string& name) override {
    if (const auto done = disk_->remove(name); !done && done.error() != ec::not_found)
      fail("remove", name, done.error());
    // A backup that came back after a power failure would name pieces that are gone.
    if (!name.starts_with("backups/")) return;
    if (const auto done = disk_->sync_folder("backups"); !done) fail("remove", name, done.error());
  }

  void list(const std::string& folder,
            const std::function<void(const listed_file&)>& visit) override {
    const auto names = disk_->list(folder);
    if (!names && names.error() == ec::not_found) return;
    if (!names) fail("list", folder, names.error());
    for (const auto& name : *names) {
      const auto path = fmt::format("{}/{}", folder, name);
      name.size() == 2 ? list(path, visit) : visit({path, readable_size(path)});
    }
  }

private:
  /// A file that cannot be opened counts as empty, so that no backup relies on it.
  std::uint64_t readable_size(const std::string& name) const {
    const auto file = disk_->open(name, disk::mode::read);
    const auto size = file ? (*file)->size() : file.error();
    return size ? *size : 0;
  }

  [[noreturn]] void fail(std::string_view what, const std::string& name, ec why) const {
    throw std::runtime_error{
        fmt::format("cannot {} {}/{}: {}", what, shown_, name, to_string(why))};
  }

  std::shared_ptr<disk> disk_;
  std::string shown_;
};

}  // namespace

std::unique_ptr<shelf> shelf_on_disk(std::shared_ptr<disk> storage, std::string shown) {
  return std::make_unique<disk_shelf>(std::move(storage), std::move(shown));
}

}  // namespace dunlin::backup
