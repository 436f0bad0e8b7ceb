#include "apps/scenario/history.hpp"

#include "apps/scenario/file_history.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace dunlin::scenario {

namespace {

using testkit::judgement;
using testkit::register_operation;
using record = history::record;
using outcome = history::outcome;
using condition = register_operation::condition;

constexpr std::size_t lines_shown_max = 30;
constexpr std::size_t findings_max = 20;

double in_seconds(history::time at) { return std::chrono::duration<double>(at).count(); }

/// Returns "/bucket/", or an empty text for a key of `kv`.
std::string bucket_of_key(const std::string& key) {
  return key.starts_with('/') ? key.substr(0, key.find('/', 1) + 1) : "";
}

struct step {
  const record* of = nullptr;
  register_operation as;
};
using steps = std::vector<step>;

/// None: it tells nothing about its key.
std::optional<register_operation> to_operation(const record& from) {
  const auto& call = from.asked;
  if (from.how == outcome::no_effect || (!call.writes && from.how != outcome::done)) return {};
  register_operation made;
  made.called = from.called - from.stale_by;
  if (from.how != outcome::unknown) made.answered = from.answered;
  made.writes = call.writes && (from.how == outcome::done || from.how == outcome::unknown);
  made.value = call.writes ? call.written : from.seen;
  if (call.is_listed && from.seen) {
    made.when = condition::none_of;
    made.before = {std::nullopt};
  }
  if (!call.expects) return made;
  const auto differs = from.how == outcome::mismatch || from.how == outcome::present;
  made.when = differs ? condition::none_of : condition::one_of;
  made.before = {from.how == outcome::absent ? history::value{} : *call.expects};
  if (from.how == outcome::present) made.before.emplace_back();
  return made;
}

bool looks(const register_operation& one) { return !one.writes || one.when != condition::none; }
bool is_acknowledged_write(const step& one) { return one.as.writes && one.as.answered; }

class key_judge {
public:
  key_judge(steps all, bool used_before, std::size_t states_max)
      : all_{std::move(all)}, states_max_{states_max} {
    if (used_before) add_possible_starts();
  }

  std::optional<finding> run() const {
    const auto& key = all_.front().of->asked.key;
    const auto said = judged(all_);
    if (said == judgement::explained) return {};
    if (said == judgement::undecided) return finding{finding::kind::undecided, key, {}};
    const auto wrong = shrunk(shortest_beginning());
    return finding{kind_of(wrong), key, lines_of(wrong)};
  }

private:
  /// Whatever was read before a write was acknowledged, and something that nobody has read.
  void add_possible_starts() {
    auto first_write = history::time::max();
    for (const auto& one : all_)
      if (is_acknowledged_write(one)) first_write = std::min(first_write, *one.as.answered);
    std::set<history::value> starts{"\x01 from before"};
    for (const auto& one : all_) {
      if (!looks(one.as) || one.as.called > first_write) continue;
      if (one.as.when == condition::none) starts.insert(one.as.value);
      starts.insert(one.as.before.begin(), one.as.before.end());
    }
    starts.erase(std::nullopt);
    starts_.insert(starts_.end(), starts.begin(), starts.end());
  }

  judgement judged(const steps& some) const {
    auto worst = judgement::wrong;
    for (const auto& start : starts_) {
      std::vector<register_operation> operations;
      constexpr auto long_ago = history::time::min();
      if (start) operations.push_back({true, start, long_ago, long_ago});
      for (const auto& one : some)
        operations.push_back(one.as);
      const auto said = testkit::judge(std::move(operations), states_max_);
      if (said == judgement::explained) return said;
      if (said == judgement::undecided) worst = said;
    }
    return worst;
  }

  bool is_wrong(const steps& some) const { return judged(some) == judgement::wrong; }

  /// What was known at that time.
  steps until(history::time end) const {
    steps known;
    for (auto one : all_) {
      if (one.of->called > end) continue;
      if (one.as.answered > end) one.as.answered.reset();
      if (one.as.answered || one.as.writes) known.push_back(std::move(one));
    }
    return known;
  }

  steps shortest_beginning() const {
    std::vector<history::time> ends;
    for (const auto& one : all_)
      if (one.as.answered) ends.push_back(*one.as.answered);
    std::ranges::sort(ends);
    const auto first =
        std::ranges::partition_point(ends, [&](auto end) { return !is_wrong(until(end)); });
    return first == ends.end() || !is_wrong(until(*first)) ? all_ : until(*first);
  }

  /// Without `some[from, to)`, as far as what is left still proves the whole wrong: whoever only
  /// looks can always go, a write only if nobody who stays may have seen it.
  static steps without(const steps& some, std::size_t from, std::size_t to) {
    const auto goes = [&](std::size_t i) { return from <= i && i < to; };
    std::vector<const register_operation*> seers;
    for (std::size_t i = 0; i < some.size(); ++i)
      if (looks(some[i].as) && (some[i].as.writes || !goes(i))) seers.push_back(&some[i].as);
    steps left;
    for (std::size_t i = 0; i < some.size(); ++i) {
      const auto& one = some[i].as;
      const auto sees_it = [&](const auto* seer) { return seer != &one && seer->fits(one.value); };
      if (!goes(i) || (one.writes && std::ranges::any_of(seers, sees_it))) left.push_back(some[i]);
    }
    return left;
  }

  steps shrunk(steps some) const {
    for (auto size = std::max<std::size_t>(some.size() / 2, 1);;) {
      const auto before = some.size();
      for (std::size_t from = 0; from < some.size();) {
        auto fewer = without(some, from, from + size);
        if (fewer.size() < some.size() && is_wrong(fewer))
          some = std::move(fewer);
        else
          from += size;
      }
      if (size == 1 && some.size() == before) return some;
      size = std::max<std::size_t>(size / 2, 1);
    }
  }

  finding::kind kind_of(const steps& wrong) const {
    // An acknowledged conditional write counts as a write, unless it was answered after the read.
    const auto asks = [](const step& one) { return looks(one.as) && !is_acknowledged_write(one); };
    const auto read = std::ranges::find_if(wrong, asks);
    if (std::ranges::count_if(wrong, asks) != 1 || read->as.when != condition::none)
      return finding::kind::no_order;
    const auto looks_later = [&](const step& one) {
      return looks(one.as) && one.as.answered > read->as.answered;
    };
    if (std::ranges::any_of(wrong, looks_later)) return finding::kind::no_order;
    if (!read->as.value) return finding::kind::lost;
    const auto written = std::ranges::any_of(
        wrong, [&](const step& one) { return one.as.writes && one.as.value == read->as.value; });
    const auto from_before = starts_.size() > 1 && wrong.size() > 1;
    return written || from_before ? finding::kind::stale : finding::kind::never_written;
  }

  static std::vector<std::string> lines_of(const steps& wrong) {
    std::vector<std::string> lines;
    const auto left_out = wrong.size() - std::min(wrong.size(), lines_shown_max);
    if (left_out > 0) lines.push_back(fmt::format("({} earlier calls)", left_out));
    for (const auto& one : std::span{wrong}.subspan(left_out)) {
      const auto& it = *one.of;
      lines.push_back(call_line(it.called, it.answered, it.asked.words, it.heard));
      if (it.stale_by.count() > 0)
        lines.back() += fmt::format(" (may be {} s old)", in_seconds(it.stale_by));
    }
    return lines;
  }

  steps all_;
  std::size_t states_max_;
  std::vector<history::value> starts_{std::nullopt};
};

std::size_t proofs_in(const steps& all) {
  const auto write = std::ranges::find_if(all, is_acknowledged_write);
  if (write == all.end()) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(all, [&](const step& one) {
    return looks(one.as) && one.as.answered && one.as.called >= *write->as.answered;
  }));
}

/// Turns a call of S3 into one on files. The bytes of a put are still missing.
file_call to_file_call(const record& from) {
  using enum file_call::outcome;
  const auto& call = from.asked;
  return {.does = !call.writes   ? file_call::verb::get
                  : call.written ? file_call::verb::put
                                 : file_call::verb::erase,
          .name = call.key.substr(bucket_of_key(call.key).size()),
          .expects = call.expects,
          .is_listed = call.is_listed,
          .how = from.how == outcome::unknown ? unknown
                 : from.how != outcome::done  ? no_effect
                 : call.writes || from.seen   ? done
                                              : absent,
          .found = call.writes ? "" : from.seen.value_or(""),
          .words = call.key + ": " + call.words,
          .heard = from.heard,
          .called = from.called - from.stale_by,
          .answered = from.answered};
}

}  // namespace

std::string counted(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string call_line(history::time called, history::time answered, const std::string& words,
                      const std::string& heard) {
  return fmt::format("{:9.3f} … {:9}  {}: {}", in_seconds(called),
                     answered >= called ? fmt::format("{:.3f}", in_seconds(answered)) : "", words,
                     heard);
}

std::string finding::text() const {
  static const std::map<kind, std::string_view> headlines{
      {kind::lost, "an acknowledged write was not there"},
      {kind::stale, "a read saw what an acknowledged write had replaced"},
      {kind::never_written, "a read saw what nobody had written"},
      {kind::no_order, "no order of these calls explains their answers"},
      {kind::unexplained, "no order of the calls on this bucket explains the last answer below"},
      {kind::listing, "a listing is out of order, or leaves its prefix"},
      {kind::locks, "no order of the locks on a file explains these answers"},
      {kind::undecided, "too many calls overlap to be judged; use fewer clients a key"}};
  auto all = fmt::format("{}: {}", key, headlines.at(is));
  for (const auto& line : lines)
    all += "\n  " + line;
  return all;
}

// In a simulation, a call begins at the very time of the answer before it, and yet after it.
history::time history::in_order(time at) { return last_ = std::max(at, last_ + time{1}); }

std::size_t history::called(call what, time at) {
  if (records_.size() >= calls_max)
    throw std::length_error(fmt::format("a history holds {} calls at most", calls_max));
  if (what.writes && what.key.starts_with('/')) listable_[what.key] = {};
  records_.push_back({std::move(what), in_order(at)});
  return records_.size() - 1;
}

void history::answered(std::size_t number, outcome how, value seen, std::string words, time at,
                       time stale_by) {
  auto& one = records_.at(number);
  one.how = how;
  one.seen = std::move(seen);
  one.heard = std::move(words);
  one.answered = in_order(at);
  if (!one.asked.writes) one.stale_by = stale_by;
  if (one.asked.writes && one.asked.key.starts_with('/')) listable_[one.asked.key] = {};
}

std::string history::why_left_out(const std::string& key) const {
  for (const auto& path : {key, bucket_of_key(key)})
    if (left_out_.contains(path)) return left_out_.at(path);
  return {};
}

std::vector<std::string> history::written_keys() const {
  std::set<std::string> keys;
  for (const auto& one : records_)
    if (one.asked.writes && one.how == outcome::done) keys.insert(one.asked.key);
  std::erase_if(keys, [this](const auto& key) {
    return !why_left_out(key).empty() || mounted_.contains(bucket_of_key(key));
  });
  return {keys.begin(), keys.end()};
}

// ---- mounted buckets ----

std::string history::keep(std::string_view bytes) {
  auto md5 = crypto::hex(crypto::md5::of(bytes));
  if (kept_bytes_ + bytes.size() <= kept_bytes_max && kept_.try_emplace(md5, bytes).second)
    kept_bytes_ += bytes.size();
  return md5;
}

file_call* history::called_on_files(const std::string& bucket, file_call what, time at) {
  auto& calls = mounted_[bucket];
  const auto kept = what.bytes.empty() ? kept_.end() : kept_.find(keep(what.bytes));
  if (++file_calls_ > calls_max || (!what.bytes.empty() && kept == kept_.end())) {
    leave_out(bucket, "too much was written or read");
    return nullptr;
  }
  if (kept != kept_.end()) what.bytes = kept->second;
  what.called = in_order(at);
  return &calls.emplace_back(std::move(what));
}

void history::answered_on_files(file_call& call, file_call::outcome how, std::string words,
                                time at) {
  call.how = how;
  call.heard = std::move(words);
  call.answered = in_order(at);
}

std::string history::why_bucket_is_left_out(const std::string& bucket, bool used_before) const {
  // A rename may carry the change of one key to any other.
  if (const auto first = left_out_.lower_bound(bucket);
      first != left_out_.end() && first->first.starts_with(bucket))
    return first->second;
  if (used_before && !new_buckets_.contains(bucket))
    return "not created by `file_bucket` in this run";
  for (const auto& one : records_)
    if (one.asked.written && one.asked.key.starts_with(bucket) &&
        !kept_.contains(*one.asked.written))
      return "too much was written or read";
  return mounts_left_out_;
}

std::vector<std::string> history::mounted_buckets(bool used_before) const {
  std::vector<std::string> all;
  for (const auto& [bucket, calls] : mounted_)
    if (why_bucket_is_left_out(bucket, used_before).empty()) all.push_back(bucket);
  return all;
}

// ---- the verdict ----

void history::verdict::sums::add(std::size_t more_calls, std::size_t more_unknown, bool is_written,
                                 bool is_read) {
  ++subjects;
  calls += more_calls;
  unknown += more_unknown;
  written += is_written ? 1 : 0;
  read_back += is_written && is_read ? 1 : 0;
}

std::optional<finding> history::judge_key(std::span<const record> calls, std::size_t states_max) {
  steps telling;
  for (const auto& one : calls)
    if (auto operation = to_operation(one)) telling.push_back({&one, *operation});
  if (telling.empty()) return {};
  return key_judge{std::move(telling), false, states_max}.run();
}

void history::judge_keys(bool used_before, std::size_t states_max, verdict& to) const {
  struct key_calls {
    steps telling;
    std::size_t calls = 0, unknown = 0;
    bool is_written = false;
  };
  std::map<std::string, key_calls> by_key;
  for (const auto& one : records_) {
    auto& of_key = by_key[one.asked.key];
    if (!one.asked.is_listed) ++of_key.calls;
    if (one.how == outcome::unknown) ++of_key.unknown;
    if (one.asked.writes && one.how == outcome::done) of_key.is_written = true;
    if (auto operation = to_operation(one)) of_key.telling.push_back({&one, *operation});
  }
  for (auto& [key, all] : by_key) {
    if (all.telling.empty() || mounted_.contains(bucket_of_key(key))) continue;
    const auto shows_the_past =
        !all.is_written && key.starts_with(bucket_of_key(key) + ".snapshot/");
    if (const auto why = shows_the_past ? "in a snapshot" : why_left_out(key); !why.empty()) {
      ++to.keys_left_out[why];
      continue;
    }
    const auto proofs = proofs_in(all.telling);
    to.keys.add(all.calls, all.unknown, all.is_written, proofs > 0);
    to.proofs += proofs;
    if (to.findings.size() >= findings_max) continue;
    if (auto wrong = key_judge{std::move(all.telling), used_before, states_max}.run())
      to.findings.push_back(std::move(*wrong));
  }
}

void history::judge_bucket(const std::string& bucket, std::size_t states_max, verdict& to) const {
  std::deque<file_call> of_s3;
  std::vector<const file_call*> calls;
  std::vector<file_call*> cached;
  for (const auto& one : records_) {
    if (!one.asked.key.starts_with(bucket)) continue;
    calls.push_back(&of_s3.emplace_back(to_file_call(one)));
    if (one.asked.written) of_s3.back().bytes = kept_.at(*one.asked.written);
    if (one.stale_by.count() > 0) cached.push_back(&of_s3.back());
  }
  allow_for_open_files(bucket, cached);
  for (const auto& one : mounted_.at(bucket))
    calls.push_back(&one);
  // The last mount reads the whole bucket back, unless the runner could not mount it.
  time changed = time::min(), mounted = time::min();
  for (const auto* one : calls) {
    if (one->changes()) changed = std::max(changed, one->called);
    if (one->does == file_call::verb::mount) mounted = std::max(mounted, one->called);
  }
  const auto said = judge_files(bucket, std::move(calls), states_max);
  to.findings.insert(to.findings.end(), said.findings.begin(), said.findings.end());
  to.proofs += said.changes;
  if (said.changes + said.unknown > 0)
    to.buckets.add(said.calls, said.unknown, said.changes > 0, mounted > changed);
}

history::verdict history::judge(bool used_before, std::size_t states_max) const {
  verdict said;
  judge_keys(used_before, states_max, said);
  for (const auto& [bucket, calls] : mounted_)
    if (auto why = why_bucket_is_left_out(bucket, used_before); !why.empty())
      said.buckets_left_out[bucket] = std::move(why);
    else
      judge_bucket(bucket, states_max, said);
  for (const auto& [bucket, checks] : checks_) {
    if (said.buckets_left_out.contains(bucket) || left_out_.contains(bucket)) continue;
    said.listings += checks.listings;
    said.unjudged_listings += checks.unjudged_listings;
    said.locks += checks.locks;
    said.findings.append_range(checks.findings);
  }
  return said;
}

std::string history::verdict::text() const {
  std::vector<std::string> parts;
  for (const auto& [some, noun] : {std::pair{keys, "key"}, std::pair{buckets, "mounted bucket"}})
    if (some.subjects > 0)
      parts.push_back(fmt::format("{} on {} ({} without an answer): linearizable{}",
                                  counted(some.calls, "call"), counted(some.subjects, noun),
                                  some.unknown,
                                  some.written == 0                ? ""
                                  : some.read_back == some.written ? ", nothing lost"
                                                                   : ", not all read back"));
  if (parts.empty()) parts.emplace_back("no read or write was judged");
  if (listings > 0) parts.push_back(counted(listings, "listing") + " judged");
  if (locks > 0) parts.push_back(counted(locks, "lock request") + " judged");
  if (unjudged_listings > 0)
    parts.push_back(counted(unjudged_listings, "listing") + " not judged (too many keys)");
  for (const auto& [why, count] : keys_left_out)
    parts.push_back(fmt::format("{} not judged ({})", counted(count, "key"), why));
  for (const auto& [bucket, why] : buckets_left_out)
    parts.push_back(fmt::format("the mounted bucket {} not judged ({})", bucket, why));
  return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace dunlin::scenario
