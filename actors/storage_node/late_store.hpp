/// LATE STORE: the pages of a node that has joined its cluster while they were still being opened.
/// Copies share one store; any thread.
#pragma once

#include "runtime/extents/extent_store.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

namespace dunlin {

template <class Store>
class opened_late {
public:
  using shared = std::shared_ptr<Store>;

  opened_late() : opened_late(shared()) {}
  opened_late(shared store)  // NOLINT(google-explicit-constructor): an open one is one, too
      : store_(std::make_shared<std::atomic<shared>>(std::move(store))) {}

  /// Null: not open yet.
  shared get() const { return store_->load(); }
  void set(shared store) const { store_->store(std::move(store)); }

private:
  std::shared_ptr<std::atomic<shared>> store_;
};

/// These name the pages of one disk.
using late_store = opened_late<extents::extent_store>;
using shared_store = late_store::shared;
using store_opener = std::function<result<shared_store>()>;

/// The pages of the whole node, on one disk or on several.
class late_pages {
public:
  late_pages() : late_pages(late_store()) {}
  template <class Store>
  late_pages(opened_late<Store> store)  // NOLINT(google-explicit-constructor)
      : get_([store = std::move(store)] { return store.get(); }) {}

  /// Null: not open yet.
  std::shared_ptr<extents::page_store> get() const { return get_(); }

private:
  std::function<std::shared_ptr<extents::page_store>()> get_;
};

}  // namespace dunlin
