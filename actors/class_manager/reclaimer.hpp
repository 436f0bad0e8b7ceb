/// RECLAIMER: frees pages in external stores. It deletes only what a garbage row names, so a
/// cluster that has lost rows cannot empty a store.
#pragma once

#include "actors/class_manager/office.hpp"

namespace dunlin::classes {

class reclaimer {
public:
  explicit reclaimer(office& at) : at_(at) {}

  task<void> run_round(jobs::progress& run);

private:
  /// Returns a page of the garbage that may be freed. It ends where no majority confirms it.
  task<v1::QueryReply> confirmed_garbage(partition_id partition,
                                         std::optional<std::uint64_t>& cursor);
  task<void> settle(partition_id partition, const std::set<std::string>& bucket_ids);
  task<void> collect(partition_id partition, const jobs::progress& run);
  /// Returns false if the store fails, now or earlier in this round.
  task<bool> try_call(const store_call& call);
  task<bool> remove(std::uint32_t class_id, const std::vector<v1::GarbageRecord>& rows);

  office& at_;
  std::shared_ptr<const v1::ClusterMap> map_;
  std::map<std::uint32_t, std::string> failing_;  ///< the errors of stores, by class id
  std::string refused_delete_;                    ///< a sentence about the last one in this round
  std::map<partition_id, std::uint64_t> collected_through_;
};

}  // namespace dunlin::classes
