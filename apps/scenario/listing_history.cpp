// What a history learns from listings, locks and open files.
#include "apps/scenario/history.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::scenario {

static constexpr std::size_t bucket_findings_max = 5, key_bytes_max = 1024;

void history::add_finding(const std::string& bucket, finding::kind is,
                          std::vector<std::string> lines) {
  auto& all = checks_[bucket].findings;
  if (all.size() < bucket_findings_max) all.push_back({is, bucket, std::move(lines)});
}

void history::note_lock(const std::string& bucket, std::vector<std::string> lines) {
  ++checks_[bucket].locks;
  if (!lines.empty()) add_finding(bucket, finding::kind::locks, std::move(lines));
}

void history::note_path(const std::string& path) {
  if (path.size() <= key_bytes_max) listable_.try_emplace(path);
}

void history::listed(const std::string& path, const std::vector<std::string>& keys,
                     const std::string& words, time called, time at) {
  const auto bucket = path.substr(0, path.find('/', 1) + 1), prefix = path.substr(bucket.size());
  const auto answered = in_order(at);
  // The other half of the history stays free for reads and writes.
  if (records_.size() + keys.size() > calls_max / 2) {
    ++checks_[bucket].unjudged_listings;
    return;
  }
  ++checks_[bucket].listings;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (keys[i].starts_with(prefix) && (i == 0 || keys[i - 1] < keys[i])) continue;
    const auto heard = fmt::format("{:?} after {:?}", keys[i], i == 0 ? "" : keys[i - 1]);
    return add_finding(bucket, finding::kind::listing, {call_line(called, answered, words, heard)});
  }
  if (mounted_.contains(bucket))
    for (const auto& key : keys)
      note_path(bucket + key);
  for (auto one = listable_.lower_bound(path); one != listable_.end(); ++one) {
    auto& [key, last] = *one;
    if (!key.starts_with(path)) break;
    const auto exists = std::ranges::binary_search(keys, key.substr(bucket.size()));
    if (last.exists == exists && last.file_calls == file_calls_) continue;
    last = {exists, file_calls_};
    records_.push_back({.asked = {.key = key, .words = words, .is_listed = true},
                        .called = called,
                        .answered = answered,
                        .how = outcome::done,
                        .seen = exists ? value("") : std::nullopt,
                        .heard = exists ? "listed" : "not listed"});
  }
}

// A cached read counts as begun when the oldest file was opened that was still open at its bound.
void history::allow_for_open_files(const std::string& bucket, std::span<file_call*> cached) const {
  if (!opens_.contains(bucket)) return;
  const auto& opens = opens_.at(bucket);
  std::ranges::sort(cached, {}, &file_call::called);
  auto oldest = opens.begin();
  for (auto* read : cached) {
    while (oldest != opens.end() && oldest->second < read->called)
      ++oldest;
    if (oldest != opens.end()) read->called = std::min(read->called, oldest->first);
  }
}

}  // namespace dunlin::scenario
