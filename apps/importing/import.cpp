#include "apps/importing/import.hpp"

#include "actors/s3_gateway/target.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/importing/bucket_settings.hpp"
#include "apps/importing/identities.hpp"
#include "messages/account.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/importing/protocol.hpp"

#include <fmt/format.h>

namespace dunlin::importing {

namespace {

using commands::amount;

struct bucket_job {
  std::unique_ptr<source_bucket> from;
  std::vector<bucket_setting> settings{};
  bool has_ended = false;  ///< an earlier run has finished its import
  bool has_failed = false;
  bool is_complete = false;                ///< its pass has met no problem
  std::optional<pass_totals> unchanged{};  ///< of a last pass that has found nothing to do

  const std::string& name() const { return from->name(); }
};

class importer {
public:
  importer(const import_wish& wish, const source_store& from, destination& cluster, account& in,
           report& to)
      : wish_{wish}, from_{from}, cluster_{cluster}, in_{in}, to_{to} {}

  void run() {
    policy_review review(to_, is(pass_kind::plan), wish_.replaced_policies);
    if (wish_.identities) users_ = plan_identities(*wish_.identities, wish_.root_user, review, to_);
    const auto names = bucket_names();
    for (const auto& name : names)
      or_leave_out(name, [&] { jobs_.push_back(examine(name, names, review)); });
    if (is(pass_kind::plan)) {
      import_identities(names);
      each_bucket([&](bucket_job& job) { show_plan(job); });
    }
    if (to_.must_stop())
      throw std::runtime_error{
          "nothing was imported; the lines that begin with \"stops the import\" say what to do"};
    review.expect_all_used();
    if (is(pass_kind::plan)) return;
    import_identities(names);
    if (!is(pass_kind::compare_all)) each_bucket([&](bucket_job& job) { copy(job); });
    if (is(pass_kind::copy)) return;
    each_bucket([&](bucket_job& job) { compare(job); });
    if (wish_.buckets.empty()) report_deleted_buckets(names);
  }

  bool has_open_buckets() const {
    return jobs_.empty() || !std::ranges::all_of(jobs_, &bucket_job::has_ended);
  }

private:
  bool is(pass_kind kind) const { return wish_.pass.kind == kind; }
  std::uint64_t problems() const { return to_.differences() + to_.left_out(); }

  template <class Step>
  bool or_leave_out(const std::string& bucket, Step step) {
    try {
      cluster_.in.heed();
      step();
      return true;
    } catch (const obstacle& met) {
      to_.leave_out(fmt::format("bucket {:?}: {}", bucket, met.what()));
      return false;
    }
  }

  template <class Step>
  void each_bucket(Step step) {
    for (auto& job : jobs_)
      if (!job.has_failed) job.has_failed = !or_leave_out(job.name(), [&] { step(job); });
  }

  std::set<std::string> bucket_names() const {
    const auto listed = wish_.buckets.empty() ? from_.list_buckets() : wish_.buckets;
    if (!listed)
      throw std::runtime_error{"the source's keys may not list buckets; name them with --bucket"};
    return {listed->begin(), listed->end()};
  }

  bool has_user(const std::string& stored_name) {
    if (accounts::of(stored_name) == wish_.account &&
        users_.users.contains(std::string(accounts::local_name(stored_name))))
      return true;
    v1::PartitionQuery query;
    query.mutable_get_user()->set_name(stored_name);
    return cluster_.ask(backup::to_partition(0), query).has_user();
  }

  void expect_usable(const v1::BucketRecord& bucket) const {
    if (bucket.state() != v1::BucketRecord::ACTIVE)
      throw obstacle{"its name is in use in another region, or the bucket is being deleted"};
    if (accounts::of(bucket.owner()) != wish_.account)
      throw obstacle{"its name belongs to another account here"};
    if (find_setting(bucket, v1::BucketSetting::FILES)) throw obstacle{"it is a file bucket here"};
    const auto source = origin_setting.of(bucket).value_or(Origin()).source();
    if (!source.empty() && source != from_.url && !wish_.again && !is(pass_kind::compare_all))
      throw obstacle{
          fmt::format("it was imported from {}; if that is the same store, give --again", source)};
  }

  /// The source's policy and lifecycle rules would expose or delete the bucket's own objects. An
  /// operator may have created an empty bucket for its class or its key.
  void expect_unused(const v1::BucketRecord& bucket) {
    const auto is_imported = !origin_setting.of(bucket).value_or(Origin()).source().empty();
    if (is_imported || wish_.into.contains(bucket.name()) || is(pass_kind::compare_all) ||
        (bucket.policy().empty() && !cluster_listing(cluster_, bucket.id()).peek()))
      return;
    to_.stop(fmt::format(
        "bucket {0}: this cluster has its own bucket of that name, with objects or a policy; name "
        "the other buckets with --bucket, or give --into {0} to merge them under the source's "
        "settings",
        bucket.name()));
  }

  bucket_job examine(const std::string& name, const std::set<std::string>& all,
                     policy_review& review) {
    if (!s3::valid_bucket_name(name)) throw obstacle{"S3 does not allow its name"};
    bucket_job job{std::make_unique<source_bucket>(from_, name)};
    if (const auto held = cluster_.find_bucket(name)) {
      expect_usable(*held);
      expect_unused(*held);
      job.has_ended = !wish_.again && origin_setting.of(*held).value_or(Origin()).finished();
    }
    settings_wish wanted{
        .without = wish_.without,
        .policies = {.account = wish_.account,
                     .has_user = [this](const std::string& user) { return has_user(user); }},
        .region = wish_.region,
        .is_plan = is(pass_kind::plan),
        .may_notify = [&](const std::string& target) { return wish_.may_notify(target, name); },
        .will_have =
            [&](const std::string& one) { return all.contains(one) || cluster_.find_bucket(one); }};
    if (wish_.quotas) wanted.quota = wish_.quotas->contains(name) ? wish_.quotas->at(name) : 0;
    job.settings = read_settings(*job.from, wanted, review, to_);
    return job;
  }

  /// The source may have had another URL then.
  bool has_moved_a_bucket(const std::set<std::string>& names) {
    return std::ranges::any_of(cluster_.list_buckets(), [&](const v1::BucketRecord& bucket) {
      const auto origin = origin_setting.of(bucket).value_or(Origin());
      return origin.finished() && accounts::of(bucket.owner()) == wish_.account &&
             (origin.source() == from_.url || names.contains(bucket.name()));
    });
  }

  void import_identities(const std::set<std::string>& bucket_names) {
    if (!wish_.identities) return;
    // Once clients use a bucket here, the operator may have taken rights away.
    const auto has_ended = !wish_.again && has_moved_a_bucket(bucket_names);
    const auto only_compares = has_ended || is(pass_kind::compare_all);
    if (has_ended && !is(pass_kind::compare_all))
      to_.say("the import of a bucket has ended, so only --again would change identities");
    const auto host = from_.url.substr(from_.url.find("//") + 2);
    apply_identities(users_, in_,
                     {.path = "/imported/" + host + "/",
                      .is_dry_run = is(pass_kind::plan) && !only_compares,
                      .with_deletions = is(pass_kind::last) || only_compares,
                      .only_compares = only_compares},
                     to_);
    std::size_t keys = 0;
    for (const auto& [name, user] : users_.users)
      keys += user.keys.size();
    to_.say(fmt::format("identities: {} users with {} access keys, {} groups, {} policies",
                        users_.users.size(), keys, users_.groups.size(), users_.policies.size()));
  }

  v1::BucketRecord record_of(const bucket_job& job) {
    return cluster_.find_bucket(job.name()).value_or(v1::BucketRecord());
  }

  pass_totals pass(bucket_job& job, pass_kind kind) {
    auto options = wish_.pass;
    options.kind = kind;
    options.has_locks = std::ranges::any_of(job.settings, [](const bucket_setting& one) {
      return one.name == "object-lock" && !one.document.empty();
    });
    const auto totals = run_pass(*job.from, cluster_, record_of(job), options, to_);
    to_.note_pass(job.name(), totals);
    return totals;
  }

  static std::string contents(const bucket_job& job, const pass_totals& all) {
    return fmt::format("bucket {}: {} keys, {} versions, {} delete markers, {}", job.name(),
                       all.keys, all.versions, all.markers, amount(all.bytes));
  }

  void mention_open_uploads(bucket_job& job) {
    if (job.from->setting("uploads").value_or("").find("<Upload>") != std::string::npos)
      to_.say(fmt::format("bucket {}: unfinished multipart uploads are not copied", job.name()));
  }

  void show_plan(bucket_job& job) {
    const auto all = pass(job, pass_kind::plan);
    to_.say(fmt::format("{}; to copy: {} versions and markers, {}", contents(job, all), all.copied,
                        amount(all.copied_bytes)));
    for (const auto is_late : {false, true}) {
      std::vector<std::string> names;
      for (const auto& one : job.settings)
        if (one.is_late == is_late && !one.document.empty()) names.push_back(one.name);
      if (!names.empty())
        to_.say(fmt::format("  settings{}: {}", is_late ? " after the last pass" : "",
                            fmt::join(names, ", ")));
    }
    mention_open_uploads(job);
  }

  void copy(bucket_job& job) {
    if (job.has_ended && is(pass_kind::last)) return;
    if (job.has_ended && wish_.pass.carries_details) return compare_details(job);
    if (job.has_ended)
      throw obstacle{"its import has ended; --again would undo what clients have deleted since"};
    if (!cluster_.find_bucket(job.name())) in_.put(job.name(), "", "");
    const auto bucket = record_of(job);
    expect_usable(bucket);
    mark_bucket(cluster_, bucket, from_.url, false);
    apply_settings(job.settings, false, job.name(), cluster_, in_, to_);
    const auto before = problems();
    const auto all = pass(job, wish_.pass.kind);
    auto line = fmt::format("bucket {}: copied {} versions and markers, {}", job.name(), all.copied,
                            amount(all.copied_bytes));
    if (wish_.pass.carries_details) line += fmt::format("; updated {}", all.updated);
    if (is(pass_kind::last)) line += fmt::format("; deleted {}", all.deleted);
    if (all.vanished > 0)
      line += fmt::format("; the source has changed {} meanwhile", all.vanished);
    to_.say(line);
    job.is_complete = problems() == before;
    if (all.unequal_keys == 0) job.unchanged = all;
  }

  /// Clients may have changed them here since the switch, so nothing is written.
  void compare_details(bucket_job& job) {
    const auto before = problems();
    pass(job, pass_kind::compare_details);
    to_.say(fmt::format("bucket {}: the tags, locks and metadata of its imported versions {}",
                        job.name(), problems() == before ? "are equal" : "differ"));
  }

  void withhold_lifecycle(bucket_job& job) {
    const auto has_rules = [](const bucket_setting& one) {
      return one.name == "lifecycle" && !one.document.empty();
    };
    if (std::erase_if(job.settings, has_rules) > 0)
      to_.leave_out(fmt::format(
          "bucket {}: its lifecycle rules, which could delete what clients have written here",
          job.name()));
  }

  void compare(bucket_job& job) {
    const auto before = problems();
    const auto is_fresh = is(pass_kind::last) && !job.has_ended;
    const auto reads_details =
        is(pass_kind::compare_all) || (job.has_ended && wish_.pass.carries_details);
    const auto all = job.unchanged ? *job.unchanged
                                   : pass(job, reads_details ? pass_kind::compare_all
                                                             : pass_kind::compare_listings);
    if (problems() == before) compare_current_objects(*job.from, cluster_, record_of(job), to_);
    if (is_fresh) {
      mention_open_uploads(job);
      if (all.conflicts > 0) withhold_lifecycle(job);
      // Lifecycle rules would make the two sides differ, so they follow the comparison.
      apply_settings(job.settings, true, job.name(), cluster_, in_, to_);
    } else if (record_of(job).id().empty()) {
      to_.differ(fmt::format("bucket {}: this cluster does not have it", job.name()));
    } else {
      for (const auto& name : unapplied_settings(job.settings, record_of(job)))
        to_.differ(fmt::format("bucket {}: its setting {} is not imported", job.name(), name));
    }
    const auto is_equal = problems() == before && (!is_fresh || job.is_complete);
    if (is_equal && is_fresh) mark_bucket(cluster_, record_of(job), from_.url, true);
    to_.say(fmt::format("{}; {}", contents(job, all),
                        is_equal ? "both sides are equal" : "the two sides differ"));
  }

  void report_deleted_buckets(const std::set<std::string>& in_source) {
    for (const auto& bucket : cluster_.list_buckets())
      if (origin_setting.of(bucket).value_or(Origin()).source() == from_.url &&
          accounts::of(bucket.owner()) == wish_.account && !in_source.contains(bucket.name()))
        to_.differ(fmt::format("bucket {}: the source no longer has it; delete it here yourself",
                               bucket.name()));
  }

  const import_wish& wish_;
  const source_store& from_;
  destination& cluster_;
  account& in_;
  report& to_;
  identity_plan users_;
  std::vector<bucket_job> jobs_;
};

}  // namespace

bool run_import(const import_wish& wish, const source_store& from, destination& cluster,
                account& in, report& to) {
  importer one(wish, from, cluster, in, to);
  one.run();
  return one.has_open_buckets();
}

}  // namespace dunlin::importing
