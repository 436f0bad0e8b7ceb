#include "actors/storage_node/pool_survey.hpp"

#include "messages/error.hpp"
#include "runtime/ask.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace dunlin {
namespace {

constexpr std::size_t open_surveys_max = 1024, surveyed_pages_max = 1000;
/// A question that needs headers yields to the reads of clients, so it may take longer.
constexpr std::chrono::milliseconds index_patience{5000}, headers_patience{30'000};

/// What the disks have said, and what may have kept a page from being seen.
template <class Reply>
struct disk_answers {
  std::map<std::size_t, Reply> replies{};
  std::map<std::size_t, ec> failures{};
  bool is_opening = false;
  /// The pages that have moved meanwhile. None: they are too many to name.
  std::optional<std::vector<extents::placed_page>> moved{};

  /// Returns the pages that may be held although no reply shows them. None: any page may be.
  std::optional<std::set<std::string>> doubtful(
      const std::map<std::size_t, std::vector<std::string>>& asked) const {
    if (is_opening || !moved) return std::nullopt;
    std::set<std::string> pages;
    for (const auto& one : *moved)
      pages.insert(one.page);
    for (const auto& [disk, why] : failures)
      pages.insert(asked.at(disk).begin(), asked.at(disk).end());
    return pages;
  }
};
using disk_lists = disk_answers<v1::ListPagesReply>;

/// A page that moves may have been on neither disk when that disk was asked.
bool misses_a_moved_page(const v1::ListPages& wish, const disk_lists& said,
                         const std::map<std::string, v1::HeldPage>& pages,
                         const std::string& last) {
  if (wish.older_than_s() > 0) return false;  // It is young on its new disk.
  return !said.moved || std::ranges::any_of(*said.moved, [&](const extents::placed_page& one) {
    return one.replica_set == wish.replica_set() && one.page > wish.after() &&
           (last.empty() || one.page <= last) && !pages.contains(one.page);
  });
}

result<v1::ListPagesReply> merge_lists(const v1::ListPages& wish, std::size_t items_max,
                                       const disk_lists& said) {
  if (!said.failures.empty()) return said.failures.begin()->second;
  if (said.is_opening) return ec::unavailable;
  v1::ListPagesReply merged;
  std::map<std::string, v1::HeldPage> pages;
  auto last = wish.last();  // The merged list is complete up to it.
  const auto cut_at = [&](const std::string& page) {
    merged.set_truncated(true);
    if (last.empty() || page < last) last = page;
  };
  for (const auto& [disk, reply] : said.replies) {
    for (const auto& one : reply.pages())
      pages.emplace(one.page(), one);
    if (reply.truncated() && reply.pages().empty()) return ec::unavailable;
    if (reply.truncated()) cut_at(reply.pages().rbegin()->page());
  }
  if (pages.size() > items_max)
    cut_at(std::next(pages.begin(), static_cast<std::ptrdiff_t>(items_max - 1))->first);
  if (misses_a_moved_page(wish, said, pages, last)) return ec::unavailable;
  for (auto& [page, one] : pages)
    if (last.empty() || page <= last) *merged.add_pages() = std::move(one);
  return merged;
}

}  // namespace

template <class Outcome, class Wish, class Merge>
caf::result<Outcome> pool_survey::ask_all(const std::map<std::size_t, Wish>& wishes,
                                          std::chrono::milliseconds patience, Merge merge) {
  auto promise = self_->make_response_promise<Outcome>();
  const auto said = std::make_shared<disk_answers<Outcome>>();
  const auto end = [this, said, merge, promise, asked = wishes.size(), moves = moves_before_] {
    if (said->replies.size() + said->failures.size() < asked) return;
    said->moved = pool_.moved_since(moves);
    auto asker = promise;
    if (result<Outcome> merged = merge(*said))
      asker.deliver(std::move(*merged));
    else
      asker.deliver(make_error(merged.error(), "not every disk has answered"));
  };
  said->is_opening = was_opening_;
  for (const auto& [place, wish] : wishes) {
    const auto disk = place;
    if (lines_[disk].is_deaf || lines_[disk].open >= open_surveys_max) {
      said->failures[disk] = lines_[disk].is_deaf ? ec::unavailable : ec::overloaded;
      continue;
    }
    ++lines_[disk].open;
    ask(
        self_, disks_[disk].yielding, patience, wish,
        [this, disk, said, end](const Outcome& reply) {
          --lines_[disk].open;
          said->replies[disk] = reply;
          end();
        },
        [this, disk, said, end](const caf::error& error) {
          --lines_[disk].open;
          const auto is_late = code_of(error) == ec::timed_out;
          if (is_late) await_reader(disk);
          said->failures[disk] = is_late ? ec::unavailable : code_of(error);
          end();
        });
  }
  end();
  return promise;
}

void pool_survey::await_reader(std::size_t disk) {
  if (std::exchange(lines_[disk].is_deaf, true)) return;
  ask(
      self_, disks_[disk].yielding, caf::infinite, find_missing{},
      [this, disk](const missing_pages&) { lines_[disk].is_deaf = false; },
      [this, disk](const caf::error&) { lines_[disk].is_deaf = false; });
}

pool_survey::pages_by_disk pool_survey::holders_of(const std::vector<std::string>& pages) const {
  pages_by_disk all;
  for (const auto& page : pages)
    for (const auto disk : pool_.candidates(page))
      all[disk].push_back(page);
  return all;
}

/// Must come before the disks for a question are chosen.
void pool_survey::begin() {
  was_opening_ = pool_.is_opening();
  moves_before_ = pool_.moves();
}

caf::result<v1::ListPagesReply> pool_survey::answer(const v1::ListPages& wish) {
  begin();
  if (std::cmp_greater(std::max(wish.owners_of_size(), wish.sums_of_size()), surveyed_pages_max))
    return make_error(ec::invalid_argument, "too many pages");
  if (!wish.owners_of().empty()) return owners(wish);
  if (!wish.sums_of().empty()) return sums(wish);
  if (was_opening_) return make_error(ec::unavailable, "a disk is being opened");
  if (auto digests = answer_from_digests(pool_, wish)) return std::move(*digests);
  return list(wish);
}

caf::result<v1::ListPagesReply> pool_survey::list(const v1::ListPages& wish) {
  auto items_max = std::min<std::size_t>(wish.items_max(), surveyed_pages_max);
  if (items_max == 0) items_max = surveyed_pages_max;
  // With twice its share, a disk seldom shortens the merged list.
  constexpr std::size_t spare_items = 16;
  auto part = wish;
  part.set_items_max(static_cast<std::uint32_t>(
      std::min(items_max, (2 * items_max / disks_.size()) + spare_items)));
  std::map<std::size_t, v1::ListPages> wishes;
  for (std::size_t disk = 0; disk < disks_.size(); ++disk)
    if (pool_.store_of(disk)) wishes[disk] = part;
  return ask_all<v1::ListPagesReply>(
      wishes, wish.with_items() && !wish.from_index() ? headers_patience : index_patience,
      [wish, items_max](const disk_lists& said) { return merge_lists(wish, items_max, said); });
}

caf::result<v1::ListPagesReply> pool_survey::owners(const v1::ListPages& wish) {
  std::map<std::size_t, v1::ListPages> wishes;
  for (const auto& [disk, pages] : holders_of({wish.owners_of().begin(), wish.owners_of().end()}))
    wishes[disk].mutable_owners_of()->Add(pages.begin(), pages.end());
  return ask_all<v1::ListPagesReply>(wishes, headers_patience, [](const disk_lists& said) {
    v1::ListPagesReply merged;
    std::set<std::string> seen;
    for (const auto& [disk, reply] : said.replies)
      for (const auto& one : reply.pages())
        if (seen.insert(one.page()).second) *merged.add_pages() = one;
    return merged;
  });
}

caf::result<v1::ListPagesReply> pool_survey::sums(const v1::ListPages& wish) {
  const auto asked = holders_of({wish.sums_of().begin(), wish.sums_of().end()});
  std::map<std::size_t, v1::ListPages> wishes;
  for (const auto& [disk, pages] : asked)
    wishes[disk].mutable_sums_of()->Add(pages.begin(), pages.end());
  return ask_all<v1::ListPagesReply>(wishes, index_patience, [wish, asked](const disk_lists& said) {
    std::map<std::string, std::uint64_t> held;
    for (const auto& [disk, reply] : said.replies) {
      const std::set<std::uint32_t> absent(reply.absent().begin(), reply.absent().end());
      std::uint32_t at = 0;
      for (const auto sum : reply.sums()) {
        if (!absent.contains(at)) held.emplace(asked.at(disk).at(at), sum);
        ++at;
      }
    }
    const auto doubtful = said.doubtful(asked);
    v1::ListPagesReply merged;
    for (const auto& page : wish.sums_of()) {
      if (!held.contains(page) && doubtful && !doubtful->contains(page))
        merged.add_absent(static_cast<std::uint32_t>(merged.sums_size()));
      merged.add_sums(held.contains(page) ? held.at(page) : 0);
    }
    return merged;
  });
}

caf::result<missing_pages> pool_survey::answer(const find_missing& wish) {
  begin();
  const auto asked = holders_of(wish.pages);
  std::map<std::size_t, find_missing> wishes;
  for (const auto& [disk, pages] : asked)
    wishes[disk].pages = pages;
  const auto merge = [wish,
                      asked](const disk_answers<missing_pages>& said) -> result<missing_pages> {
    std::set<std::string> held;
    for (const auto& [disk, reply] : said.replies) {
      const std::set<std::string> missing(reply.pages.begin(), reply.pages.end());
      for (const auto& page : asked.at(disk))
        if (!missing.contains(page)) held.insert(page);
    }
    const auto doubtful = said.doubtful(asked);
    missing_pages merged;
    for (const auto& page : wish.pages) {
      if (held.contains(page)) continue;
      if (!doubtful || doubtful->contains(page)) return ec::unavailable;
      merged.pages.push_back(page);
    }
    return merged;
  };
  return ask_all<missing_pages>(wishes, index_patience, merge);
}

}  // namespace dunlin
