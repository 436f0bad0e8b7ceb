#include "runtime/crypto/bundle_watch.hpp"

#include "runtime/crypto/pem_files.hpp"
#include "runtime/monotonic.hpp"

#include <utility>

namespace dunlin::crypto {

/// To parse and verify a bundle takes milliseconds, and to compare its files does not.
static bool files_hold(const std::string& folder, const bundle& known) {
  const auto holds = [&](const char* file, const std::string& text) {
    const auto read = read_secret_file(folder + file);
    return read && *read == text;
  };
  return holds("/ca.pem", known.ca) && holds("/certificate.pem", known.certificate) &&
         holds("/key.pem", known.key);
}

bundle_watch::bundle_watch(std::string folder, node_id name, bundle first)
    : folder_{std::move(folder)},
      name_{std::move(name)},
      newest_{std::make_shared<const bundle>(std::move(first))},
      looked_at_{monotonic_now()} {}

std::shared_ptr<const bundle> bundle_watch::newest() {
  const std::scoped_lock held{guard_};
  const auto now = monotonic_now();
  if (now - looked_at_ < std::chrono::seconds(1)) return newest_;
  looked_at_ = now;
  if (files_hold(folder_ + "/" + name_, *newest_)) {
    stuck_ = false;
    return newest_;
  }
  auto found = load_bundle(folder_, name_);
  stuck_ = !found;
  if (found && mark_of(*found) != mark_of(*newest_))
    newest_ = std::make_shared<const bundle>(std::move(*found));
  return newest_;
}

bool bundle_watch::is_stuck() {
  const std::scoped_lock held{guard_};
  return stuck_;
}

result<bundle> watch_bundle(const std::string& folder, const node_id& name) {
  auto read = load_bundle(folder, name);
  if (read) read->watch = std::make_shared<bundle_watch>(folder, name, *read);
  return read;
}

}  // namespace dunlin::crypto
