#include "apps/importing/bucket_pass.hpp"

#include "apps/backup/crew.hpp"
#include "apps/cluster_view/room_view.hpp"

#include <fmt/format.h>

#include <future>
#include <set>

namespace dunlin::importing {

namespace {

constexpr std::int64_t progress_interval_ms = 2000;
constexpr std::size_t unlisted_keys_max = 10'000;

/// Reads the source's versions key by key. The next page is fetched while one is worked on.
class source_listing {
public:
  source_listing(source_bucket& from, listing_kind kind, bool reads_ahead)
      : from_{from}, kind_{kind}, reads_ahead_{reads_ahead} {}

  /// Returns false if the source lacks this kind of listing.
  bool begin() {
    auto first = from_.list(kind_, {});
    if (first) take(std::move(*first));
    return first.has_value();
  }

  std::optional<key_versions> next() {
    // The last key may continue on the next page.
    while (coming_.valid() && keys_.size() < 2)
      take(coming_.get());
    if (keys_.empty()) return std::nullopt;
    auto first = std::move(keys_.front());
    keys_.pop_front();
    return first;
  }

private:
  void take(version_page page) {
    if (!page.next_query.empty())
      coming_ = std::async(reads_ahead_ ? std::launch::async : std::launch::deferred,
                           [this, query = page.next_query] { return *from_.list(kind_, query); });
    for (auto& one : page.keys)
      if (!keys_.empty() && keys_.back().key == one.key)
        keys_.back().all.insert(keys_.back().all.end(), one.all.begin(), one.all.end());
      else
        keys_.push_back(std::move(one));
  }

  source_bucket& from_;
  listing_kind kind_;
  bool reads_ahead_;
  std::deque<key_versions> keys_;
  std::future<version_page> coming_;
};

class pass_runner {
public:
  pass_runner(source_bucket& from, destination& cluster, const v1::BucketRecord& bucket,
              const pass_options& options, report& to)
      : from_{from},
        cluster_{cluster},
        bucket_id_{bucket.id()},
        options_{options},
        to_{to},
        transfer_{from, cluster, bucket, options.copying},
        began_ms_{cluster.in.now_ms()},
        shown_ms_{began_ms_} {}

  pass_totals run() {
    backup::crew workers(is(pass_kind::plan) ? 0 : cluster_.in.jobs(), [this] { tick(); });
    source_listing versions(from_, listing_kind::versions, cluster_.in.jobs() > 0);
    source_listing objects(from_, listing_kind::objects, cluster_.in.jobs() > 0);
    if (from_.lists_versions && !versions.begin()) do_without_versions();
    if (!from_.lists_versions && !objects.begin()) throw obstacle{"the source cannot list it"};
    auto& theirs = from_.lists_versions ? versions : objects;
    cluster_listing ours(cluster_, bucket_id_);
    while (auto listed = theirs.next()) {
      count(*listed);
      std::vector<version> held;
      if (listed->key <= position_) {
        // MinIO does not list all keys in the order of their bytes.
        workers.finish();
        unlisted_.erase(listed->key);
        held = cluster_.versions_of(bucket_id_, listed->key);
      } else {
        position_ = listed->key;
        while (ours.peek() && ours.peek()->key < position_)
          dispatch(workers, ours.take(), {});
        if (ours.peek() && ours.peek()->key == position_) held = ours.take().all;
      }
      dispatch(workers, {listed->key, std::move(held)}, listed->all);
    }
    while (ours.peek())
      dispatch(workers, ours.take(), {});
    workers.finish();
    for (const auto& key : unlisted_)
      report_unlisted(key);
    if (is(pass_kind::last)) cluster_.abort_import_uploads(bucket_id_);
    return totals_;
  }

private:
  bool is(pass_kind kind) const { return options_.kind == kind; }
  bool writes() const { return is(pass_kind::copy) || is(pass_kind::last); }
  bool reads_details() const {
    return writes() ? options_.carries_details
                    : is(pass_kind::compare_all) || is(pass_kind::compare_details);
  }

  void do_without_versions() {
    from_.lists_versions = false;
    if (!from_.versioning().empty())
      to_.leave_out(fmt::format("bucket {}: its earlier versions, which the source cannot list",
                                from_.name()));
  }

  void add(std::uint64_t pass_totals::*counter, std::uint64_t more = 1) {
    const std::scoped_lock held{guard_};
    totals_.*counter += more;
  }

  void count(const key_versions& listed) {
    add(&pass_totals::keys);
    for (const auto& one : listed.all) {
      add(one.is_marker ? &pass_totals::markers : &pass_totals::versions);
      add(&pass_totals::bytes, one.size);
      if (!one.is_marker && !std::exchange(has_checked_rights_, true))
        from_.expect_rights(listed.key, one, options_.has_locks);
    }
  }

  void tick() {
    cluster_.in.heed();
    const auto now = cluster_.in.now_ms();
    if (!options_.show_progress || now < shown_ms_ + progress_interval_ms) return;
    shown_ms_ = now;
    const auto bytes = transfer_.bytes_read();
    const std::scoped_lock held{guard_};
    auto line = fmt::format("{}: {} keys listed", from_.name(), totals_.keys);
    if (writes())
      line +=
          fmt::format(", {} versions and {} copied, {}/s", totals_.copied, commands::amount(bytes),
                      commands::amount(bytes * 1000 / static_cast<std::uint64_t>(now - began_ms_)));
    options_.show_progress(fmt::format("{}, at {:?}", line, position_));
  }

  void dispatch(backup::crew& workers, key_versions held, const std::vector<version>& listed) {
    auto plan = plan_key(listed, held.all);
    if (is(pass_kind::plan) || is(pass_kind::copy)) plan.deleted.clear();
    if (is(pass_kind::plan) && listed.empty()) plan.conflicts.clear();
    if (is(pass_kind::compare_details)) plan = {.copies = {}, .alike = std::move(plan.alike)};
    if (!plan.is_empty()) add(&pass_totals::unequal_keys);
    if (plan.is_empty() && !reads_details()) return tick();
    workers.add([this, key = std::move(held.key), plan = std::move(plan)] { work(key, plan); });
  }

  std::string name_of(const std::string& key) const {
    return fmt::format("{} {:?}", from_.name(), key);
  }

  template <class Step>
  void attempt(const std::string& key, const version& which, Step step) {
    try {
      cluster_.in.heed();
      step();
    } catch (const vanished&) {
      add(&pass_totals::vanished);
      // While the source has writers, that is to be expected.
      if (!is(pass_kind::copy)) differ(key, which, "the source lists it, but does not have it");
    } catch (const obstacle& met) {
      to_.leave_out(fmt::format("{}, version {}: {}", name_of(key), which.id, met.what()));
    }
  }

  void differ(const std::string& key, const version& which, std::string_view how) {
    to_.differ(fmt::format("{}, version {}: {}", name_of(key), which.id, how));
  }

  void work(const std::string& key, const key_plan& plan) {
    add(&pass_totals::conflicts, plan.conflicts.size());
    // The comparison that follows the last pass names its conflicts.
    if (!is(pass_kind::last))
      for (const auto& conflict : plan.conflicts)
        to_.differ(fmt::format("{}: {}", name_of(key), conflict));
    for (const auto& step : plan.copies)
      attempt(key, step.wanted, [&] { copy(key, step); });
    if (reads_details())
      for (const auto& pair : plan.alike)
        if (!pair.in_source.is_marker)
          attempt(key, pair.in_source, [&] { check_details(key, pair); });
    for (const auto& held : plan.deleted)
      attempt(key, held, [&] { remove(key, held); });
  }

  void copy(const std::string& key, const key_plan::copy& step) {
    if (is(pass_kind::compare_listings) || is(pass_kind::compare_all))
      return differ(key, step.wanted,
                    step.replaced ? "it has another ETag, size, time or position in this cluster"
                                  : "this cluster does not have it");
    // A bucket without versioning must not get versions.
    if (!step.wanted.is_null() && from_.versioning().empty())
      throw obstacle{"the source has enabled versioning meanwhile; run the command again"};
    if (!is(pass_kind::plan)) transfer_.copy(key, step);
    add(&pass_totals::copied);
    add(&pass_totals::copied_bytes, step.wanted.size);
  }

  void check_details(const std::string& key, const key_plan::pair& pair) {
    const auto wanted = from_.describe(key, pair.in_source);
    const auto held = cluster_.record_of(bucket_id_, key, pair.in_cluster);
    if (held.foreign_version() != pair.in_source.id)
      throw obstacle{"a client has just changed it here"};
    const auto details = differing_details(held, wanted);
    if (details.empty()) return;
    if (!writes())
      return differ(key, pair.in_source, fmt::format("other {}", fmt::join(details, ", ")));
    if (details.front() == "metadata") {
      // Only a new copy has other metadata. It can take the same place, after the old one has gone.
      transfer_.remove(key, pair.in_cluster);
      transfer_.copy(key, {pair.in_source, pair.in_cluster.place});
    } else {
      transfer_.update(key, held, wanted);
    }
    add(&pass_totals::updated);
  }

  /// Nothing is deleted on the word of a listing alone.
  void remove(const std::string& key, const version& held) {
    const auto is_there = from_.has(key, held);
    if (!is(pass_kind::last))
      return is_there ? note_unlisted(key) : differ(key, held, "the source no longer has it");
    if (is_there) return;
    transfer_.remove(key, held);
    add(&pass_totals::deleted);
  }

  /// The report waits for the end of the listing, because the key may still come out of order.
  void note_unlisted(const std::string& key) {
    const std::scoped_lock held{guard_};
    if (unlisted_.size() < unlisted_keys_max)
      unlisted_.insert(key);
    else
      report_unlisted(key);
  }

  void report_unlisted(const std::string& key) {
    to_.differ(
        fmt::format("{}: the source has versions of it that its listing leaves out", name_of(key)));
  }

  source_bucket& from_;
  destination& cluster_;
  const std::string bucket_id_;
  const pass_options& options_;
  report& to_;
  transfer transfer_;
  std::mutex guard_;  ///< of the next two; only the calling thread uses the members after them
  pass_totals totals_;
  std::set<std::string> unlisted_;
  std::string position_;
  bool has_checked_rights_ = false;
  std::int64_t began_ms_, shown_ms_;
};

}  // namespace

pass_totals run_pass(source_bucket& from, destination& cluster, const v1::BucketRecord& bucket,
                     const pass_options& options, report& to) {
  return pass_runner(from, cluster, bucket, options, to).run();
}

void compare_current_objects(source_bucket& from, destination& cluster,
                             const v1::BucketRecord& bucket, report& to) {
  source_listing theirs(from, listing_kind::objects, cluster.in.jobs() > 0);
  if (!from.lists_versions || !theirs.begin()) return;
  cluster_listing ours(cluster, bucket.id());
  while (const auto listed = theirs.next()) {
    cluster.in.heed();
    while (ours.peek() && ours.peek()->key < listed->key)
      ours.take();
    // MinIO does not list all keys in the order of their bytes.
    const auto held = ours.peek() && ours.peek()->key == listed->key
                          ? ours.take().all
                          : cluster.versions_of(bucket.id(), listed->key);
    if (!std::ranges::contains(held, listed->all.front().etag, &version::etag))
      to.differ(fmt::format("{} {:?}: ListObjects shows it, and this cluster does not have it",
                            from.name(), listed->key));
  }
}

}  // namespace dunlin::importing
