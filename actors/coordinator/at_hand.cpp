#include "actors/coordinator/at_hand.hpp"

#include "messages/page_id.hpp"
#include "messages/set_id.hpp"

#include <algorithm>

namespace dunlin {

buffer range_at_hand(const page_at_hand& read, const v1::Layout& layout, std::uint64_t offset,
                     std::uint64_t length) {
  for (const auto& run : layout.runs()) {
    if (run.first_page().size() != page_id_bytes || run.page_bytes() == 0) return nullptr;
    if (offset >= run.length()) {
      offset -= run.length();
      continue;
    }
    if (classes::kind_of(run.replica_set()) != classes::set_kind::copies) return nullptr;
    const auto within = offset % run.page_bytes();
    if (length > std::min(run.page_bytes() - within, run.length() - offset)) return nullptr;
    return read(page_at(run.first_page(), offset / run.page_bytes()), within, length);
  }
  return nullptr;
}

}  // namespace dunlin
