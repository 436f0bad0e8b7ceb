#include "apps/backup/taking.hpp"

#include "actors/partition/machine/key_codec.hpp"
#include "apps/backup/claim.hpp"
#include "apps/backup/crew.hpp"
#include "apps/backup/file_buckets.hpp"
#include "apps/backup/moment.hpp"
#include "apps/backup/saved_settings.hpp"
#include "apps/backup/saved_tree.hpp"
#include "messages/account.hpp"
#include "messages/cluster_settings/protocol.hpp"
#include "messages/replication/rules.hpp"
#include "messages/tenants/ledgers.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/secret_sealer.hpp"
#include "runtime/kms/sealing.hpp"
#include "runtime/topology/shared_keys.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <utility>

namespace dunlin::backup {

namespace {

using named_rows = google::protobuf::RepeatedPtrField<v1::SavedBucket::Rows>;

constexpr std::size_t rows_bytes_max = 4U << 20U;
constexpr int named_losses_max = 100;

template <class Record>
Record record_in(const v1::RangePage::Row& row) {
  Record read;
  if (!read.ParseFromString(row.value())) throw std::runtime_error{"a row cannot be understood"};
  return read;
}

/// After one key in 256, whatever its neighbours are: a change makes one file of rows anew, not all
/// behind it.
bool ends_rows(const v1::SavedVersion& last, const v1::SavedVersion& next) {
  return (last.has_row() || last.key() != next.key()) &&
         crypto::sha256::of(last.key() + last.row().suffix()).front() == 0;
}

bool has_objects_here(const v1::BucketRecord& bucket) {
  return bucket.state() != v1::BucketRecord::ELSEWHERE &&
         bucket.state() != v1::BucketRecord::CLAIMING;
}

/// A restore only shows the settings, so the archive needs no token that a URL may hold.
std::string setting_to_save(const std::string& payload) {
  cluster_settings::Row stored, saved;
  if (!stored.ParseFromString(payload)) throw std::runtime_error{"a setting cannot be understood"};
  saved.set_key(stored.key());
  saved.set_value(topology::without_secrets(stored.key(), stored.value()));
  return saved.SerializeAsString();
}

v1::SavedVersion version_in(table where, v1::RangePage::Row& row) {
  auto tail = keys::read_tail(row.key());
  if (!tail) throw std::runtime_error{"the key of a row cannot be understood"};
  v1::SavedVersion version;
  version.set_key(std::move(tail->key));
  if (static_cast<int>(where) >= table_count) {
    auto& saved = *version.mutable_row();
    saved.set_table(static_cast<std::uint32_t>(where));
    saved.set_suffix(std::string(tail->rest));
    auto& record = *saved.mutable_record() = record_in<v1::ModuleRecord>(row);
    if (saved.table() == cluster_settings::table_number)
      record.set_payload(saved.suffix().starts_with(' ') ? "" : setting_to_save(record.payload()));
    if (record.has_pages()) version.add_parts()->set_allocated_layout(record.release_pages());
    return version;
  }
  if (where == table::uploads)
    *version.mutable_upload() = record_in<v1::UploadRecord>(row);
  else
    *version.mutable_record() = record_in<v1::ObjectRecord>(row);
  if (row.has_body())
    version.mutable_record()->mutable_body()->set_bytes(std::move(*row.mutable_body()));
  return version;
}

/// A backup is named by its time, and the cluster's time stands still after a clock was set back.
std::int64_t unused_time(const archive& of, std::int64_t at_ms) {
  const auto names = of.backups();
  while (std::ranges::binary_search(names, name_of_backup(at_ms)))
    ++at_ms;
  return at_ms;
}

void add_buckets(moment& from, std::set<std::string> wanted, v1::SavedCluster& saved) {
  saved.set_whole(wanted.empty());
  from.each_row(0, table::buckets, {}, [&](const auto& row) {
    auto bucket = record_in<v1::BucketRecord>(row);
    if (has_objects_here(bucket) && (saved.whole() || wanted.erase(bucket.name()) > 0))
      *saved.add_buckets()->mutable_record() = std::move(bucket);
  });
  if (!wanted.empty()) throw std::runtime_error{"the cluster has no bucket " + *wanted.begin()};
}

class taker {
public:
  taker(surroundings& in, const archive& into, std::int64_t at_ms, std::uint64_t scheduled_run)
      : in_{in},
        archive_{into},
        is_scheduled_{scheduled_run != 0},
        claim_{into.files(), in, scheduled_run},
        known_{files_in(into, [this] { claim_.keep_alive(); })},
        moment_{in, at_ms},
        crew_{in.jobs(), [this] { keep_alive(); }} {}

  taken run(std::set<std::string> wanted, std::int64_t at_ms) {
    const auto root = read_root(in_);  // the moment's own commands have just set its time
    moment_.rewind();
    v1::SavedCluster saved;
    const auto map = read_map(in_);
    saved.set_cluster(map.cluster());
    saved.set_balance(map.balance());
    *saved.mutable_module_settings() = map.module_settings();
    saved.set_founding(root.facts().founding());
    saved.set_begun_ms(at_ms != 0 ? root.leader_time_ms()
                                  : unused_time(archive_, root.leader_time_ms()));
    saved.set_taken_ms(at_ms != 0 ? at_ms : saved.begun_ms());
    saved.set_root_tick(moment_.tick_of(0));
    saved.set_scheduled(is_scheduled_);
    add_buckets(moment_, std::move(wanted), saved);
    const auto links = read_replication(in_);
    if (const auto settings = settings_to_save(map, links, moment_.history());
        settings.ByteSizeLong() > 0)
      saved.add_identities(store_rows(as_rows(settings)));
    if (auto* meter = in_.meter())
      for (const auto& bucket : saved.buckets())
        count_work(bucket.record().id(), *meter);
    for (auto& bucket : *saved.mutable_buckets())
      save_bucket(bucket);
    if (saved.whole()) save_identities(saved);
    const auto stranded = note_standbys(links, saved);
    crew_.finish();
    moment_.confirm();
    claim_.confirm();
    auto name = archive_.add_backup(saved);
    return {std::move(name), std::move(saved), new_bytes_, stranded, withheld_, sealed_by_};
  }

private:
  void keep_alive() {
    in_.heed();
    moment_.keep_alive();
    claim_.keep_alive();
  }

  bool is_stored(const std::string& name, std::uint64_t bytes) const {
    return known_.has_whole(name, archive_.stored_size(bytes));
  }

  void store(const std::string& name, const std::string& bytes) {
    archive_.put(name, bytes);
    new_bytes_ += bytes.size();
  }

  std::string store_rows(const v1::SavedRows& rows) {
    auto bytes = rows.SerializeAsString();
    auto name = archive_.name_of_rows(bytes);
    if (!is_stored(name, bytes.size()) && fresh_rows_.insert(name).second)
      crew_.add([this, name, bytes = std::move(bytes)] { store(name, bytes); });
    return name;
  }

  void protect_secret(v1::AccessKeyRecord& key) {
    const auto is_of_user = key.user() != "root" && !is_session_key(key);
    if (const auto name = crypto::sealed_by(key.secret()); !name.empty()) {
      if (is_of_user) sealed_by_.emplace(name);
    } else if (!key.secret().empty() && !archive_.is_encrypted()) {
      key.set_secret(std::string(withheld_secret));
      if (is_of_user) ++withheld_;
    }
  }

  void save_identities(v1::SavedCluster& saved) {
    std::map<std::string, std::vector<v1::AccessKeyRecord>> keys;
    moment_.each_row(0, table::access_keys, {}, [&](const auto& row) {
      auto key = record_in<v1::AccessKeyRecord>(row);
      protect_secret(key);
      keys[key.user()].push_back(key);
    });
    v1::SavedRows rows;
    std::size_t bytes = 0;
    const auto added = [&](const google::protobuf::Message& item) {
      bytes += item.ByteSizeLong();
      if (bytes < rows_bytes_max) return;
      saved.add_identities(store_rows(std::exchange(rows, {})));
      bytes = 0;
    };
    const auto add = [&](v1::DirectoryItem item) {
      added(*rows.add_identities() = std::move(item));
    };
    moment_.each_row(0, table::policies, {}, [&](const auto& row) {
      v1::DirectoryItem item;
      *item.mutable_policy() = record_in<v1::PolicyRecord>(row);
      add(std::move(item));
    });
    moment_.each_row(0, table::users, {}, [&](const auto& row) {
      v1::DirectoryItem item;
      *item.mutable_user() = record_in<v1::UserRecord>(row);
      const auto& own = keys[item.user().name()];
      item.mutable_keys()->Assign(own.begin(), own.end());
      // The keys of the default account's root user belong to a cluster, not to its data.
      if (!item.user().root() || accounts::is_tenants(item.user().name())) add(std::move(item));
    });
    for (const auto where : moment_.module_tables(0))
      moment_.each_row(0, where, {},
                       [&](auto& row) { added(*rows.add_versions() = version_in(where, row)); });
    for (std::uint32_t ledger = 1; ledger <= tenants::ledger_count; ++ledger)
      each_ledger_row(tenants::bucket_id_of(ledger),
                      [&](v1::SavedVersion row) { added(*rows.add_versions() = std::move(row)); });
    if (bytes > 0) saved.add_identities(store_rows(rows));
  }

  /// A ledger of usage belongs to the cluster, although it has a bucket id.
  void each_ledger_row(const std::string& id, const std::function<void(v1::SavedVersion)>& visit) {
    const table where{tenants::ledger_table_number};
    for (const auto partition : moment_.partitions_of(id))
      if (moment_.module_tables(partition).contains(where))
        moment_.each_row(partition, where, keys::bucket(id), [&](auto& row) {
          auto version = version_in(where, row);
          version.mutable_row()->set_bucket_id(id);
          visit(std::move(version));
        });
  }

  /// Returns the number of stranded buckets, which no region's backup reads.
  std::uint64_t note_standbys(const replication::RootReply& links, v1::SavedCluster& saved) const {
    std::uint64_t stranded = 0;
    std::map<std::string, const replication::Pair*> pairs;
    for (const auto& pair : links.pairs()) {
      pairs[pair.bucket_id()] = &pair;
      if (!saved.whole() || pair.stage() != replication::Pair::STRANDED) continue;
      in_.tell(fmt::format(
          "left out: the stranded writes of bucket {}. Salvage or discard them, see dunlin standby "
          "stranded",
          pair.name()));
      ++stranded;
    }
    for (auto& bucket : *saved.mutable_buckets())
      if (const auto found = pairs.find(bucket.record().id()); found != pairs.end()) {
        bucket.set_standby_region(found->second->peer());
        bucket.set_standby_synchronous(found->second->synchronous());
      }
    return stranded;
  }

  void leave_out(v1::SavedBucket& bucket, const std::string& key) const {
    in_.tell(fmt::format("left out, the cluster has lost its bytes: {:?}",
                         bucket.record().name() + "/" + key));
    bucket.set_unreadable(bucket.unreadable() + 1);
    if (bucket.unreadable_names_size() < named_losses_max) bucket.add_unreadable_names(key);
  }

  /// A segment does not know its file, so the saved tree is searched.
  void name_damaged_files(v1::SavedBucket& bucket) {
    crew_.finish();
    const saved_tree tree(archive_, bucket, [this] { keep_alive(); });
    const auto before = bucket.unreadable();
    tree.walk([&](const std::string& path, const files::Entry& entry) {
      const auto file = tree.get(files::rows::inode / entry.number());
      if (file && !tree.is_whole(*file)) leave_out(bucket, path);
      return true;
    });
    if (bucket.unreadable() == before) leave_out(bucket, "(a file without a name)");
  }

  void count_work(const std::string& bucket_id, progress& meter) {
    for (const auto partition : moment_.partitions_of(bucket_id))
      moment_.each_row(partition, table::objects, keys::bucket(bucket_id), [&](const auto& row) {
        keep_alive();
        meter.expect(1, record_in<v1::ObjectRecord>(row).size());
      });
  }

  void save_bucket(v1::SavedBucket& bucket) {
    const auto& id = bucket.record().id();
    const auto partitions = moment_.partitions_of(id);
    for (const auto partition : partitions)
      bucket.set_tick(std::max(bucket.tick(), moment_.tick_of(partition)));
    moment_.each_row(partitions.front(), table::settings, keys::bucket(id), [&](const auto& row) {
      auto& rules = *bucket.mutable_rules() = record_in<v1::BucketRules>(row);
      rules.clear_revision();
      rules.clear_unshared();
      rules.clear_closing();
      bucket.set_had_standby(rules.standby().role() != v1::StandbyRule::NONE);
      rules.clear_standby();
    });
    note_content_keys(bucket);
    hide_handle_key(*bucket.mutable_record());
    save_table(table::objects, partitions, bucket, *bucket.mutable_rows());
    save_table(table::uploads, partitions, bucket, *bucket.mutable_uploads());
    for (const auto partition : partitions)
      for (const auto where : moment_.module_tables(partition))
        save_table(where, {partition}, bucket, *bucket.mutable_uploads());
    if (std::exchange(has_lost_segments_, false)) name_damaged_files(bucket);
  }

  void save_table(table where, const std::vector<partition_id>& partitions, v1::SavedBucket& bucket,
                  named_rows& into) {
    const auto& id = bucket.record().id();
    std::vector<v1::SavedVersion> some;
    std::size_t bytes = 0;
    const auto add = [&](v1::SavedVersion version) {
      if (!some.empty() && (bytes >= rows_bytes_max || ends_rows(some.back(), version))) {
        save_versions(std::exchange(some, {}), bucket, into);
        bytes = 0;
      }
      bytes += version.ByteSizeLong();
      some.push_back(std::move(version));
    };
    for (const auto partition : partitions)
      moment_.each_row(partition, where, keys::bucket(id), [&](auto& row) {
        auto version = version_in(where, row);
        add_parts(version, partition, id);
        add(std::move(version));
      });
    save_versions(std::move(some), bucket, into);
  }

  void add_parts(v1::SavedVersion& to, partition_id partition, const std::string& bucket_id) {
    const auto upload_id = to.record().upload_id() + to.upload().upload_id();
    if (upload_id.empty()) return;
    moment_.each_row(partition, table::parts, keys::upload(bucket_id, to.key(), upload_id),
                     [&](const auto& part) { *to.add_parts() = record_in<v1::PartRecord>(part); });
  }

  /// The places of those of which the cluster has lost a piece.
  std::set<std::size_t> save_pieces(const std::vector<v1::SavedVersion>& all) {
    // Copies share pieces.
    std::map<std::string, std::pair<piece, std::vector<std::size_t>>> wanted;
    std::vector<std::string> in_order;
    for (std::size_t place = 0; place < all.size(); ++place)
      for (const auto& one : pieces_of(all[place])) {
        auto name = archive_.name_of(one);
        if (is_stored(name, one.length())) {
          in_.advance(0, one.length());
          continue;
        }
        auto& [its, places] = wanted[name];
        if (places.empty()) in_order.push_back(std::move(name));
        its = one;
        places.push_back(place);
      }
    for (const auto& name : in_order)
      crew_.add([this, name, found = std::move(wanted[name])] {
        const auto& [one, places] = found;
        in_.advance(0, one.length() * places.size());
        if (const auto bytes = read_piece(in_, one)) return store(name, *bytes);
        const std::scoped_lock held{guard_};
        lost_.insert(places.begin(), places.end());
      });
    crew_.finish();
    return std::exchange(lost_, {});
  }

  void save_versions(std::vector<v1::SavedVersion> all, v1::SavedBucket& bucket, named_rows& into) {
    const auto lost = save_pieces(all);
    v1::SavedRows rows;
    for (std::size_t place = 0; auto& version : all) {
      const auto& record = version.record();
      in_.advance(version.has_record() ? 1 : 0, record.body().bytes().size());
      if (lost.contains(place++) || (record.has_body() && record.body().bytes().empty())) {
        moment_.confirm();
        if (version.row().table() == files::segment_table)
          has_lost_segments_ = true;
        else
          leave_out(bucket, version.key());
        continue;
      }
      bucket.set_versions(bucket.versions() + amount_of(version).objects);
      bucket.set_bytes(bucket.bytes() + amount_of(version).bytes);
      if (const auto by = kms::sealing_key_needed(record.encryption()) +
                          kms::sealing_key_needed(version.upload().encryption());
          !by.empty() && std::ranges::count(bucket.sealed_by(), by) == 0)
        bucket.add_sealed_by(by);
      *rows.add_versions() = std::move(version);
    }
    if (rows.versions().empty()) return;
    auto& named = *into.Add();
    named.set_last_key(rows.versions().rbegin()->key());
    named.set_name(store_rows(rows));
  }

  surroundings& in_;
  const archive& archive_;
  bool is_scheduled_;
  claim claim_;
  const file_set known_;
  moment moment_;
  std::set<std::string> fresh_rows_;
  std::atomic<std::uint64_t> new_bytes_ = 0;
  std::uint64_t withheld_ = 0;
  std::set<std::string> sealed_by_;
  std::mutex guard_;
  std::set<std::size_t> lost_;
  bool has_lost_segments_ = false;  ///< in the bucket that is being saved
  crew crew_;                       // last: its jobs use the others
};

}  // namespace

bool is_session_key(const v1::AccessKeyRecord& key) {
  return key.access_key() == key.user() && accounts::local_name(key.user()).starts_with('~');
}

void rehearse_backup(surroundings& in, const std::set<std::string>& buckets, std::int64_t at_ms) {
  read_root(in);
  if (buckets.empty() && at_ms == 0) return;
  moment held{in, at_ms};
  held.rewind();
  v1::SavedCluster unused;
  add_buckets(held, buckets, unused);
}

taken take_backup(surroundings& in, const archive& into, const std::set<std::string>& buckets,
                  std::int64_t at_ms, std::uint64_t scheduled_run) {
  // It might be of other buckets, and would be replaced.
  if (at_ms != 0 && std::ranges::count(into.backups(), name_of_backup(at_ms)) > 0)
    throw std::runtime_error{
        "the archive has a backup of that time already: for another, go back a millisecond more"};
  // This gives a cluster that has just started its founding id, and each backup a tick of its own.
  v1::NoteFacts facts;
  facts.set_founding(keys::read_number(in.random_bytes(sizeof(std::uint64_t))) | 1U);
  note_facts(in, facts);
  auto made = taker{in, into, at_ms, scheduled_run}.run(buckets, at_ms);
  facts.set_last_backup_ms(made.saved.taken_ms());
  if (made.saved.whole() && at_ms == 0) note_facts(in, facts);
  return made;
}

}  // namespace dunlin::backup
