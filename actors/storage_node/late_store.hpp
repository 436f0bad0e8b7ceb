/// LATE STORE: the pages of a node that has joined its cluster while they were still being opened.
/// Copies share one store; any thread.
#pragma once

#include "runtime/extents/page_store.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

namespace dunlin {

using shared_store = std::shared_ptr<extents::page_store>;
using store_opener = std::function<result<shared_store>()>;

class late_store {
public:
  late_store() : late_store(shared_store()) {}
  late_store(shared_store store)  // NOLINT(google-explicit-constructor): an open one is one, too
      : store_(std::make_shared<std::atomic<shared_store>>(std::move(store))) {}

  /// Null: not open yet.
  shared_store get() const { return store_->load(); }
  void set(shared_store store) const { store_->store(std::move(store)); }

private:
  std::shared_ptr<std::atomic<shared_store>> store_;
};

}  // namespace dunlin
