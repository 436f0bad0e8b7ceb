#include "apps/dunlin/own_cluster.hpp"

#include "apps/dunlin/laptop_topology.hpp"
#include "runtime/crypto/pem_files.hpp"

#include <pwd.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

namespace dunlin::commands {

namespace fs = std::filesystem;

/// The XDG Base Directory Specification: a path that is not absolute counts as none.
static fs::path state_folder() {
  const auto* chosen = std::getenv("XDG_STATE_HOME");
  if (chosen != nullptr && fs::path(chosen).is_absolute()) return chosen;
  const auto* home = std::getenv("HOME");
  if (home == nullptr || *home == '\0') {
    const auto* user = ::getpwuid(::getuid());
    home = user != nullptr ? user->pw_dir : "/";
  }
  return fs::path(home) / ".local/state";
}

std::string own_folder() { return state_folder() / "dunlin"; }

std::string own_cluster_file() { return own_folder() + "/laptop.toml"; }

std::optional<std::string> make_own_cluster() {
  const fs::path file = own_cluster_file();
  std::error_code error;
  if (fs::exists(file, error)) return {};
  fs::create_directories(file.parent_path(), error);
  if (error) return "cannot make " + file.parent_path().string() + ": " + error.message();
  if (!crypto::write_secret_file(file, std::string(laptop_topology)))
    return "cannot write " + file.string();
  return {};
}

}  // namespace dunlin::commands
