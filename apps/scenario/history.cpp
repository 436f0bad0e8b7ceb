#include "apps/scenario/history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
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
  if (!call.expects) return made;
  made.when = from.how == outcome::mismatch ? condition::none_of : condition::one_of;
  made.before = {from.how == outcome::absent ? history::value{} : *call.expects};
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
    const auto lookers = std::ranges::count_if(wrong, looks, &step::as);
    const auto read = std::ranges::find_if(wrong, looks, &step::as);
    if (lookers != 1 || read->as.when != condition::none) return finding::kind::no_order;
    if (!read->as.value) return finding::kind::lost;
    const auto written = std::ranges::any_of(
        wrong, [&](const step& one) { return one.as.writes && one.as.value == read->as.value; });
    const auto from_before = starts_.size() > 1 && wrong.size() > 1;
    return written || from_before ? finding::kind::stale : finding::kind::never_written;
  }

  static std::vector<std::string> lines_of(const steps& wrong) {
    const auto seconds = [](history::time at) { return std::chrono::duration<double>(at).count(); };
    std::vector<std::string> lines;
    const auto left_out = wrong.size() - std::min(wrong.size(), lines_shown_max);
    if (left_out > 0) lines.push_back(fmt::format("({} earlier calls)", left_out));
    for (const auto& one : std::span{wrong}.subspan(left_out)) {
      const auto& it = *one.of;
      lines.push_back(fmt::format(
          "{:9.3f} … {:9}  {}: {}{}", seconds(it.called),
          it.answered >= it.called ? fmt::format("{:.3f}", seconds(it.answered)) : "",
          it.asked.words, it.heard,
          it.stale_by.count() > 0 ? fmt::format(" (may be {} s old)", seconds(it.stale_by)) : ""));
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

}  // namespace

std::string finding::text() const {
  static const std::map<kind, std::string_view> headlines{
      {kind::lost, "an acknowledged write was not there"},
      {kind::stale, "a read saw what an acknowledged write had replaced"},
      {kind::never_written, "a read saw what nobody had written"},
      {kind::no_order, "no order of these calls explains their answers"},
      {kind::undecided, "too many calls overlap to be judged; use fewer clients a key"}};
  auto all = fmt::format("{}: {}", key, headlines.at(is));
  for (const auto& line : lines)
    all += "\n  " + line;
  return all;
}

std::size_t history::called(call what, time at) {
  if (records_.size() >= calls_max)
    throw std::length_error(fmt::format("a history holds {} calls at most", calls_max));
  records_.push_back({std::move(what), at});
  return records_.size() - 1;
}

void history::answered(std::size_t number, outcome how, value seen, std::string words, time at,
                       time stale_by) {
  auto& one = records_.at(number);
  one.how = how;
  one.seen = std::move(seen);
  one.heard = std::move(words);
  one.answered = at;
  if (!one.asked.writes) one.stale_by = stale_by;
}

bool history::is_left_out(const std::string& key) const {
  return left_out_.contains(key) || left_out_.contains(key.substr(0, key.find('/', 1) + 1));
}

std::vector<std::string> history::written_keys() const {
  std::set<std::string> keys;
  for (const auto& one : records_)
    if (one.asked.writes && one.how == outcome::done) keys.insert(one.asked.key);
  std::erase_if(keys, [this](const auto& key) { return is_left_out(key); });
  return {keys.begin(), keys.end()};
}

history::verdict history::judge(bool used_before, std::size_t states_max) const {
  verdict said{.calls = records_.size()};
  std::map<std::string_view, steps> by_key;
  for (const auto& one : records_) {
    if (one.how == outcome::unknown) ++said.unknown;
    if (auto operation = to_operation(one)) by_key[one.asked.key].push_back({&one, *operation});
  }
  for (auto& [key, all] : by_key) {
    if (is_left_out(std::string(key))) {
      ++said.keys_left_out;
      continue;
    }
    ++said.keys;
    said.proofs += proofs_in(all);
    if (said.findings.size() >= findings_max) continue;
    if (auto wrong = key_judge{std::move(all), used_before, states_max}.run())
      said.findings.push_back(std::move(*wrong));
  }
  return said;
}

}  // namespace dunlin::scenario
