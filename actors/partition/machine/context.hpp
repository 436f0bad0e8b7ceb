/// CONTEXT: what the commands of one partition share: its store, its counters, and the changes that
/// more than one family makes. Internal to the machine.
#pragma once

#include "actors/partition/machine/key_census.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/recent_layouts.hpp"
#include "actors/partition/machine/rules_of_release.hpp"
#include "messages/account.hpp"
#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/storage/kv_store.hpp"

#include <google/protobuf/message_lite.h>

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::machine {

using status = v1::CommandReply;  ///< status::NO_SUCH_KEY and its kin

inline constexpr std::size_t record_bytes_max = 64u << 10;  ///< decision 10
inline constexpr std::size_t key_bytes_max = 1024;          ///< as S3 says
inline constexpr std::size_t name_bytes_max = 256;          ///< buckets, owners, users, nodes
inline constexpr std::size_t short_name_bytes_max = 128;    ///< users, access keys, policies
inline constexpr std::uint64_t outbox_rows_max = 4096;
inline constexpr std::uint32_t part_number_max = 10'000;
inline constexpr std::uint32_t items_max = 1000;                ///< of one command or answer
inline constexpr std::size_t reply_bytes_max = 512u << 10;      ///< of one answer, about
inline constexpr std::uint64_t part_bytes_min = 5ull << 20;     ///< of all parts but the last
inline constexpr std::uint64_t part_rows_per_command = 20'000;  ///< moved to garbage at once

/// What is bounded in number and counted in table::meta.
enum class counted : std::uint8_t { users, policies };
inline constexpr std::uint64_t counted_max =
    10'000;  ///< of each in one account; policies: managed ones
inline constexpr std::uint64_t tenants_max = 100'000;  ///< with the deleted ones

/// A change that has replaced only this part of the version `base_tick` (Q11).
struct partial_change {
  std::uint64_t base_tick = 0;  ///< 0: anything of the item may have changed
  v1::CachedPart part{};
};

class bucket_sums;

struct context {
  kv_store& store;
  v1::HashRange first_range;  ///< that it began with
  std::uint32_t knows = 0;    ///< release; no later one's commands are applied
  v1::PartitionState state{};
  std::deque<v1::StateDigest> digests{};  ///< of the newest comparisons, without rows
  std::function<void(std::uint64_t tick, std::string_view type, std::string_view key)> heard{};
  key_census sealing_keys{};
  recent_layouts layouts{};
  bucket_sums* sums = nullptr;                                    ///< the lowest layer of `store`
  const v1::Command* running = &v1::Command::default_instance();  ///< with its envelope
  bool is_write_fenced = false;  ///< that command writes to a paused bucket or to a standby

  bool root() const { return state.partition() == 0; }

  const v1::HashRange& own_range() const;

  /// OK, INVALID (no 16-byte id) or WRONG_PARTITION: whether the bucket begins here.
  status::Status owns(std::string_view bucket_id) const;
  /// The same of a key, and INVALID for one that S3 does not allow.
  status::Status owns(std::string_view bucket_id, std::string_view key) const;
  /// The same of a place among the keys; empty: before them all.
  status::Status owns_place(std::string_view bucket_id, std::string_view key) const;
  /// The bucket's first key behind those that are here; empty: it ends here.
  std::string next_key(std::string_view bucket_id) const;
  bool sealed(std::string_view bucket_id) const;

  /// The tick of the next change (decision 12).
  std::uint64_t next_tick();

  /// The time of day as an entry's leader says it. times.cpp.
  void take_time(std::int64_t said_ms);
  /// The time that records show. During a jump of the clocks it goes on from the last trusted time.
  std::int64_t stamp_ms() const;
  /// For leases: never goes back, and never runs ahead of the time that has gone by for long.
  std::int64_t elapsed_ms() const;
  /// Since when something is as it is that was stamped with leader_time_ms: a stamp later than that
  /// is of a clock that was wrong, and counts as made when the time was set right.
  std::int64_t believed(std::int64_t stamp_ms) const;

  /// Lets caches hear of a change (decision 13), under the next ordinal of its type. Called right
  /// after next_tick(), so that ordinals rise with ticks. Over its bound the oldest rows collapse
  /// to one of type "partition". announcements.cpp.
  void announce(std::uint64_t tick, std::string_view type, std::string_view key,
                const partial_change& only = {});

  /// Anything of the type may have changed. The announcement takes so many ordinals.
  void announce_all(std::string_view type, std::uint64_t ordinals = 1);

  /// Takes rows away that a queue has (decision 13).
  void trim_outbox(std::uint64_t announced_through);

  /// Under release 0, the status of a client that is too quick, which routers try again.
  status::Status at_limit() const;

  /// False, and not counted: there are as many as there may be.
  bool count_one_more(counted what, std::string_view name);
  void count_one_less(counted what, std::string_view name);

  /// Moves pages that nothing refers to any more to garbage (decision 18). Nothing for no pages.
  /// Borrowed pages become a debt, and lent ones stay.
  void bury(const v1::Item& item, const v1::Layout& layout);

  template <class Record>
  std::optional<Record> get(table where, std::string_view key) const {
    const auto bytes = store.get(where, key);
    if (!bytes) return std::nullopt;
    return parse<Record>(*bytes);
  }

  template <class Record>
  static Record parse(std::string_view bytes) {
    Record record;
    // SQLite checks pages, not meaning: going on with half a record would spread the damage.
    if (!record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      throw store_error(ec::damaged, "a stored record cannot be parsed");
    return record;
  }

  void put(table where, std::string_view key, const google::protobuf::MessageLite& record) {
    store.put(where, key, record.SerializeAsString());
  }

private:
  std::uint64_t count(std::string_view row) const;
  std::uint64_t next_ordinal(std::string_view type, std::uint64_t step = 1);
  void collapse_outbox();
};

/// The rows of `where` that start with `prefix`, in order, until `visit` answers false.
void each(kv_store& store, table where, std::string_view prefix, const kv_store::visitor& visit);

/// Whether the record and its key are within the 64 KiB of decision 10, without so many bytes that
/// are stored apart.
bool small_enough(const google::protobuf::MessageLite& record, std::size_t apart = 0);

/// Printable ASCII without blanks, 1 to 256 bytes.
bool is_name(std::string_view text);
/// A name of at most 128 bytes after a tenant's prefix, without a slash.
bool is_short_name(std::string_view text);

/// The root user of the default account belongs to a cluster, whereas that of a tenant is data.
inline bool is_cluster_root(const v1::UserRecord& user) {
  return user.root() && !accounts::is_tenants(user.name());
}

/// Key of the partition's rows about a bucket and key in announcements: bucket id, then key.
std::string object_item(std::string_view bucket_id, std::string_view key);

v1::CommandReply reply(status::Status code, std::uint64_t tick = 0);

}  // namespace dunlin::machine
