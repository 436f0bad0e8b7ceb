#include "apps/scenario/file_history.hpp"

#include "apps/scenario/file_order.hpp"

#include <algorithm>

namespace dunlin::scenario {

namespace {

using file_calls = std::vector<const file_call*>;

constexpr std::size_t file_findings_max = 5, changes_shown_max = 12;
/// Every search repeats the calls on directories. Beyond this sum, groups share a search.
constexpr std::size_t repeated_steps_max = 500'000;

/// Snapshots show the past, and a tree cannot hold the other names.
bool is_special_name(std::string_view name) {
  return name == ".snapshot" || name == "." || name == "..";
}

bool is_plain_key(const file_call& call) {
  auto names = names_in_key(call.name);
  if (names.back().empty() && call.changes()) names.pop_back();
  return std::ranges::none_of(names,
                              [](auto name) { return name.empty() || is_special_name(name); });
}

/// Keeps the calls that say something about the tree, in the order in which they began.
file_calls telling_calls(file_calls all) {
  using enum file_call::outcome;
  std::ranges::stable_sort(all, {}, &file_call::called);
  std::set<std::string_view> in_snapshots;
  file_calls kept;
  for (const auto* one : all) {
    if (one->how == no_effect || (one->how == unknown && !one->changes())) continue;
    if (one->is_of_s3() ? is_plain_key(*one)
                        : !is_special_name(one->name) && !in_snapshots.contains(one->handle))
      kept.push_back(one);
    else if (one->does == file_call::verb::look_up && one->how == done)
      in_snapshots.insert(one->found);
  }
  return kept;
}

/// A listing takes many steps, so it is exact only if no name changes meanwhile.
void drop_disturbed_listings(file_calls& all) {
  std::vector<std::pair<history::time, history::time>> changes;  // each with the latest end so far
  for (const auto* one : all)
    if (one->changes_names() && one->how == file_call::outcome::done)
      changes.emplace_back(
          one->called,
          std::max(one->answered, changes.empty() ? one->called : changes.back().second));
  std::erase_if(all, [&](const file_call* one) {
    if (one->does != file_call::verb::list && !one->is_listed) return false;
    const auto later = std::ranges::partition_point(
        changes, [&](const auto& change) { return change.first <= one->answered; });
    return later != changes.begin() && std::prev(later)->second >= one->called;
  });
}

/// Joins the names and handles that calls connect. All directories are in one group.
class file_groups {
public:
  static constexpr std::size_t directories = 0;

  /// Returns a member of the call's group.
  std::size_t add(const file_call& call) {
    using enum file_call::verb;
    if (call.is_of_s3()) return add_key(call.name);
    if (call.does == mount) return join(directories, member(handles_, call.found));
    const auto subject = member(handles_, call.handle);
    if (call.does == list) return join(directories, subject);
    if (call.does != look_up && !call.changes_names()) return subject;
    if (call.does != link) join(directories, subject);
    const auto own = call.does == link ? subject : of_name(call.name);
    if (call.does == make_directory) join(directories, own);
    if (!call.found.empty()) join(own, member(handles_, call.found));
    if (call.to_handle.empty()) return own;
    join(directories, member(handles_, call.to_handle));
    return join(own, of_name(call.to_name));
  }

  std::size_t of_name(std::string_view name) { return member(names_, name); }

  std::size_t group_of(std::size_t one) {
    while (parents_[one] != one)
      one = parents_[one] = parents_[parents_[one]];
    return one;
  }

  std::set<std::string_view> implied;  ///< as in file_tree

private:
  using members = std::map<std::string_view, std::size_t>;

  std::size_t member(members& among, std::string_view text) {
    const auto [at, is_new] = among.emplace(text, parents_.size());
    if (is_new) parents_.push_back(parents_.size());
    return at->second;
  }

  std::size_t join(std::size_t one, std::size_t other) {
    one = group_of(one);
    other = group_of(other);
    return parents_[std::max(one, other)] = std::min(one, other);
  }

  std::size_t add_key(std::string_view key) {
    const auto names = names_in_key(key);
    for (std::size_t i = 0; i + 1 < names.size(); ++i) {
      implied.insert(names[i]);
      join(directories, of_name(names[i]));
    }
    return names.back().empty() ? directories : of_name(names.back());
  }

  members names_, handles_;
  std::vector<std::size_t> parents_{directories};
};

class bucket_judge {
public:
  explicit bucket_judge(const file_calls& calls) {
    std::vector<std::size_t> members;
    for (const auto* one : calls)
      members.push_back(groups_.add(*one));
    for (std::size_t i = 0; i < calls.size(); ++i)
      if (calls[i]->does == file_call::verb::list)
        add_listing(*calls[i]);
      else
        by_group_[groups_.group_of(members[i])].calls.push_back(calls[i]);
    find_shared_calls();
  }

  std::vector<finding> run(const std::string& bucket, std::size_t states_max) {
    // A mistake among the directories would be found again with every group.
    const auto of_directories = by_group_.extract(file_groups::directories);
    if (auto wrong = judged(bucket, of_directories.mapped(), {}, states_max)) return {*wrong};
    const auto searches =
        std::max<std::size_t>(repeated_steps_max / (shared_.size() + listings_.size() + 1), 1);
    std::vector<group> merged(std::min(searches, by_group_.size()));
    for (std::size_t next = 0; auto& [number, one] : by_group_)
      merged[next++ % merged.size()].take(one);
    std::vector<finding> all;
    for (const auto& one : merged) {
      if (auto wrong = judged(bucket, one, shared_, states_max)) all.push_back(std::move(*wrong));
      if (all.size() == file_findings_max) break;
    }
    return all;
  }

private:
  struct group {
    file_calls calls;
    std::map<const file_call*, std::vector<std::string_view>> listed;  ///< its names, by listing

    void take(const group& other) {
      calls.insert(calls.end(), other.calls.begin(), other.calls.end());
      for (const auto& [listing, names] : other.listed)
        listed[listing].insert(listed[listing].end(), names.begin(), names.end());
    }
  };

  void add_listing(const file_call& listing) {
    listings_.push_back(&listing);
    for (const auto& name : listing.names)
      if (!is_special_name(name))
        by_group_[groups_.group_of(groups_.of_name(name))].listed[&listing].push_back(name);
  }

  /// Every group needs the changes of directories, and the first answer that has each handle. Only
  /// the group of a file can show that its directory must not be absent.
  void find_shared_calls() {
    auto all = by_group_[file_groups::directories].calls;
    std::ranges::stable_sort(all, {}, &file_call::answered);
    std::set<std::string_view> handles;
    for (const auto* one : all)
      if (one->changes() ||
          (one->how == file_call::outcome::absent && groups_.implied.contains(one->name)) ||
          (one->does <= file_call::verb::look_up && !one->found.empty() &&
           handles.insert(one->found).second))
        shared_.push_back(one);
  }

  std::optional<finding> judged(const std::string& bucket, const group& one,
                                const file_calls& shared, std::size_t states_max) const {
    std::vector<file_step> steps;
    for (const auto* some : {&shared, &one.calls})
      for (const auto* call : *some)
        steps.push_back({call});
    for (const auto* listing : listings_) {
      steps.push_back({listing});
      if (one.listed.contains(listing)) steps.back().listed = one.listed.at(listing);
    }
    const auto order = find_file_order(std::move(steps), groups_.implied, states_max);
    if (order.is == testkit::judgement::explained) return {};
    if (order.is == testkit::judgement::undecided)
      return finding{finding::kind::undecided, bucket, {}};
    return finding{finding::kind::unexplained, bucket, lines_before(*order.unexplained, one)};
  }

  static std::vector<std::string> lines_before(const file_call& last, const group& among) {
    auto shown = among.calls;
    std::erase_if(shown, [&](const file_call* one) {
      return !one->changes() || one == &last || one->called > last.answered;
    });
    std::ranges::stable_sort(shown, {}, &file_call::called);
    shown.push_back(&last);
    const auto left_out = shown.size() - std::min(shown.size(), changes_shown_max + 1);
    std::vector<std::string> lines;
    if (left_out > 0) lines.push_back("(" + std::to_string(left_out) + " earlier changes)");
    for (const auto* one : std::span{shown}.subspan(left_out))
      lines.push_back(call_line(one->called, one->answered, one->words, one->heard));
    return lines;
  }

  file_groups groups_;
  std::map<std::size_t, group> by_group_;
  file_calls listings_, shared_;
};

}  // namespace

file_verdict judge_files(const std::string& bucket, file_calls calls, std::size_t states_max) {
  calls = telling_calls(std::move(calls));
  drop_disturbed_listings(calls);
  file_verdict said{.calls = calls.size(), .findings = bucket_judge{calls}.run(bucket, states_max)};
  for (const auto* one : calls) {
    if (one->how == file_call::outcome::unknown) ++said.unknown;
    if (one->how == file_call::outcome::done && one->changes()) ++said.changes;
  }
  return said;
}

}  // namespace dunlin::scenario
