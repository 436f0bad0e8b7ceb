/// The calls of the partitions' module for the sizes of buckets. No CAF.
#pragma once

#include "messages/module_call.hpp"
#include "messages/sizes/sizes.pb.h"

namespace dunlin::sizes {

inline constexpr std::uint32_t release = 20;
inline constexpr module_protocol<SumsCommand, SumsQuery, SumsReply> protocol{17, release};

/// Returns the entry of that class, and inserts it in order if it is missing.
inline ClassSums& class_in(Sums& sums, std::uint32_t id) {
  auto& all = *sums.mutable_classes();
  int place = 0;
  while (place < all.size() && all[place].class_id() < id)
    ++place;
  if (place == all.size() || all[place].class_id() != id) {
    all.Add()->set_class_id(id);
    for (int last = all.size() - 1; last > place; --last)
      all.SwapElements(last, last - 1);
  }
  return all[place];
}

/// A difference may be negative. It is then kept modulo 2^64, and adding it subtracts.
inline void add(Sums& to, const Sums& more) {
  to.set_bytes(to.bytes() + more.bytes());
  to.set_objects(to.objects() + more.objects());
  for (const auto& one : more.classes()) {
    auto& sum = class_in(to, one.class_id());
    sum.set_bytes(sum.bytes() + one.bytes());
    sum.set_items(sum.items() + one.items());
  }
  auto& all = *to.mutable_classes();
  for (int place = all.size() - 1; place >= 0; --place)
    if (all[place].bytes() == 0 && all[place].items() == 0) all.DeleteSubrange(place, 1);
}

}  // namespace dunlin::sizes
