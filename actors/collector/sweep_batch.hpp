/// SWEEP BATCH: gathers the items of a sweep by partition, so that one query asks about many. The
/// answer can only show that all pages of an item are named. Every other item is left for a query
/// of its own, so nothing is deleted on a batch's word (docs/decisions/0079). Pure.
#pragma once

#include "actors/collector/collector_plan.hpp"

#include <deque>
#include <functional>
#include <optional>

namespace dunlin::collector {

class sweep_batch {
public:
  explicit sweep_batch(std::size_t items_per_query = 1) : items_per_query_(items_per_query) {}

  /// An item without an owner is left for its own query.
  void add(held_item held, std::optional<partition_id> owner);
  /// Returns whether there are enough pages for a full query to each partition, on average.
  bool is_full() const;

  /// Returns nothing when all partitions have been asked. One of the next two calls must follow.
  std::optional<v1::RoutedQuery> next_question();
  /// Offers each item whose pages are all named to `accept`. An accepted item leaves the batch.
  void on_answer(const v1::QueryReply& reply, const std::function<bool(const held_item&)>& accept);
  /// The partition is not asked again about this batch.
  void on_failure();

  /// Empties the batch, and returns the items that were not accepted. The earliest comes last.
  std::vector<held_item> take_rest();

private:
  std::size_t items_per_query_;
  std::vector<held_item> items_;  ///< an accepted item has no pages
  std::size_t pages_ = 0;
  std::map<partition_id, std::deque<std::size_t>> unanswered_;  ///< positions in items_
  std::size_t asked_ = 0;  ///< items of the first partition in the open question
};

}  // namespace dunlin::collector
