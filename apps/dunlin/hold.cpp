#include "apps/dunlin/hold.hpp"

#include "runtime/crypto/pem_files.hpp"
#include "runtime/monotonic.hpp"

#include <fstream>

namespace dunlin::commands {

bool write_hold(const std::string& path, std::chrono::milliseconds lease) {
  return crypto::write_secret_file(path, std::to_string((monotonic_now() + lease).count()) + "\n")
      .has_value();
}

std::optional<std::chrono::milliseconds> read_hold(const std::string& path) {
  std::chrono::milliseconds::rep until = 0;
  if (!(std::ifstream{path} >> until) || until <= monotonic_now().count()) return {};
  return std::chrono::milliseconds{until} - monotonic_now();
}

}  // namespace dunlin::commands
