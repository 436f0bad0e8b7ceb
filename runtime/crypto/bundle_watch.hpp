/// BUNDLE WATCH: a node's bundle as its files have it now (docs/decisions/0034). Files that do not
/// fit each other, as in the middle of a copy, are passed over. Thread safe.
#pragma once

#include "runtime/crypto/cluster_ca.hpp"

#include <chrono>
#include <memory>
#include <mutex>
#include <string>

namespace dunlin::crypto {

class bundle_watch {
public:
  bundle_watch(std::string folder, node_id name, bundle first);

  /// The same pointer for as long as the files say the same. They are read once a second at most.
  std::shared_ptr<const bundle> newest();
  /// What is in the files cannot be used.
  bool is_stuck();

private:
  const std::string folder_;
  const node_id name_;
  std::mutex guard_;
  std::shared_ptr<const bundle> newest_;
  std::chrono::milliseconds looked_at_;
  bool stuck_ = false;
};

/// As load_bundle; what is made of it follows the files.
result<bundle> watch_bundle(const std::string& folder, const node_id& name);

/// What `make` makes of the newest bundle, once for each. Thread safe.
template <class Made>
class made_of_bundle {
public:
  using maker = result<Made> (*)(const bundle&);
  made_of_bundle(std::shared_ptr<bundle_watch> watch, maker make, Made first)
      : watch_{std::move(watch)}, make_{make}, made_{std::move(first)} {}

  Made newest() {
    auto now = watch_->newest();
    const std::scoped_lock held{guard_};
    if (now == from_) return made_;
    if (auto made = make_(*now)) made_ = std::move(*made);
    from_ = std::move(now);
    return made_;
  }

private:
  const std::shared_ptr<bundle_watch> watch_;
  const maker make_;
  std::mutex guard_;
  std::shared_ptr<const bundle> from_;
  Made made_;
};

}  // namespace dunlin::crypto
