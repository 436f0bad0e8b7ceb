#include "actors/collector/named_parts.hpp"

#include "messages/page_id.hpp"

#include <algorithm>
#include <string_view>

namespace dunlin::collector {

/// What the entry of an upload takes, in runs.
static constexpr std::size_t entry_runs = 8;
/// To ask again about fewer parts costs less than the room that others may need.
static constexpr int parts_min = 16;

static std::string_view text_of(const std::array<char, page_id_bytes>& page) {
  return {page.data(), page.size()};
}

std::uint32_t named_parts::keep_known(held_item& held) const {
  const auto found = uploads_.find(held.item.upload_id());
  if (found == uploads_.end()) return 0;
  std::erase_if(held.pages, [&](const auto& page) { return found->second.names(page); });
  return found->second.listed;
}

void named_parts::learn(const held_item& of, std::uint32_t after, const v1::QueryReply& listed) {
  const auto& id = of.item.upload_id();
  if (!uploads_.contains(id)) {
    if (after > 0 || listed.parts_size() < parts_min || runs_ + entry_runs > runs_max_) return;
    runs_ += entry_runs;
  }
  auto& upload = uploads_[id];
  if (upload.listed != after) return;  // parts between were not learned
  for (const auto& part : listed.parts())
    if (!learn(upload, of.named_set(), part)) break;
  std::sort(upload.runs.begin(), upload.runs.end(),
            [](const run& a, const run& b) { return text_of(a.first) < text_of(b.first); });
}

bool named_parts::learn(upload& to, std::uint32_t replica_set, const v1::PartRecord& part) {
  const auto& runs = part.layout().runs();
  if (runs_ + static_cast<std::size_t>(runs.size()) > runs_max_) return false;
  for (const auto& one : runs) {
    if (one.replica_set() != replica_set || one.first_page().size() != page_id_bytes) continue;
    auto& known = to.runs.emplace_back();
    std::copy(one.first_page().begin(), one.first_page().end(), known.first.begin());
    known.pages = static_cast<std::uint32_t>(std::min<std::uint64_t>(pages_of(one), UINT32_MAX));
    ++runs_;
  }
  to.listed = part.number();
  return true;
}

bool named_parts::upload::names(const std::string& page) const {
  const auto behind = std::upper_bound(
      runs.begin(), runs.end(), page,
      [](const std::string& what, const run& one) { return what < text_of(one.first); });
  if (behind == runs.begin()) return false;
  const auto distance = page_distance(text_of(std::prev(behind)->first), page);
  return distance && *distance < std::prev(behind)->pages;
}

}  // namespace dunlin::collector
