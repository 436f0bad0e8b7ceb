#include "apps/testkit/virtual_mounts.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin::testkit {

namespace {

class mounted_folder final : public disk {
public:
  mounted_folder(disk& below, std::string root, const virtual_mounts::state& is)
      : below_{below}, root_{std::move(root)}, is_{is}, number_{is.disks} {}

  result<std::unique_ptr<file>> open(const std::string& path, mode how) override {
    if (is_gone()) return ec::not_found;
    return below_.open(at(path), how);
  }
  result<bool> exists(const std::string& path) override {
    return is_gone() ? false : below_.exists(at(path));
  }
  result<void> remove(const std::string& path) override { return below_.remove(at(path)); }
  result<void> rename(const std::string& from, const std::string& to) override {
    return below_.rename(at(from), at(to));
  }
  result<void> sync_folder(const std::string& folder) override {
    return below_.sync_folder(at(folder));
  }
  result<void> make_folder(const std::string& folder) override {
    return below_.make_folder(at(folder));
  }
  result<std::vector<std::string>> list(const std::string& folder) override {
    return below_.list(at(folder));
  }
  result<disk_space> space() override { return below_.space(); }

private:
  bool is_gone() const { return is_.pulled || is_.disks != number_; }
  std::string at(const std::string& path) const {
    return path.empty() ? root_ : root_ + "/" + path;
  }

  disk& below_;
  std::string root_;
  const virtual_mounts::state& is_;
  int number_;
};

}  // namespace

result<std::shared_ptr<disk>> virtual_mounts::mount(disk& below, const std::string& path) {
  const auto& is = all_[path];
  if (is.pulled) return ec::not_found;
  auto root = fmt::format("mounts/{}.{}", path.substr(path.rfind('/') + 1), is.disks);
  if (auto done = below.make_folder(root); !done) return done.error();
  return std::make_shared<mounted_folder>(below, std::move(root), is);
}

void virtual_mounts::replace(const std::string& path) {
  auto& is = all_[path];
  is.pulled = false;
  ++is.disks;
}

void virtual_mounts::edit(topology::node& file) const {
  for (auto& one : file.disks)
    if (const auto found = all_.find(one.path); found != all_.end())
      one.drain = found->second.drains;
}

}  // namespace dunlin::testkit
