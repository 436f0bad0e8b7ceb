/// What a service gets out of its near caches, and tells them (Q5, docs/decisions/0011). No CAF.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "messages/vocabulary.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace dunlin {

/// Parsed once when it comes to a node; shared by all who are served it, never changed.
using cached_record = std::shared_ptr<const v1::CachedRecord>;

/// A leader's promise to recall an item when it changes (docs/decisions/0091). Thread safe.
class read_lease {
public:
  virtual ~read_lease() = default;
  /// Returns whether the clock proves that the item has stayed the same from its read until now.
  virtual bool holds() const = 0;
  /// Returns whether the node has learned that the item may have changed.
  virtual bool is_recalled() const = 0;
  virtual partition_id partition() const = 0;
};

/// What near caches say of one key.
struct cache_answer {
  std::uint64_t tick = 0;  ///< of the record; of an absent one: of the look that saw so
  cached_record record;    ///< null: there is no such item
  partition_id partition = 0;
  bool from_cache = false;              ///< no leader was asked for it
  bool confirmed = false;               ///< as its leader said after the question came
  std::chrono::milliseconds age{};      ///< since it was surely the newest (X2)
  std::chrono::milliseconds age_max{};  ///< that the cache allows; 0 in validated mode
  /// Takes the place of `record` for a type that caches the replies of a module.
  std::shared_ptr<const google::protobuf::Message> reply{};
  std::shared_ptr<const read_lease> lease{};  ///< null: the leader has lent none
};

/// An item with a lease, and the place in the near caches that it came from.
struct leased_item {
  std::string_view type;
  std::string key;
  cache_answer answer;
};

/// What became of a write.
enum class cache_outcome : std::uint8_t {
  changed,  ///< the item is `record` since `tick`; null: whoever wants it has to ask
  removed,  ///< there is no such item since `tick`
  lost,     ///< it may have happened, or may yet
  refused,  ///< it has not happened, nor will it
};

/// The end of a write that began with a ticket.
struct cache_written {
  std::uint64_t ticket = 0;  ///< 0: none could be had
  std::string key;
  cache_outcome outcome = cache_outcome::lost;
  partition_id partition = 0;  ///< these of `changed` and `removed` only
  std::uint64_t tick = 0;
  cached_record record{};
};

}  // namespace dunlin
