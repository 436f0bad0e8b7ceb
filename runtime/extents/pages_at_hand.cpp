#include "runtime/extents/pages_at_hand.hpp"

#include "runtime/extents/page_reading.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::extents {

std::optional<pages_at_hand::key> pages_at_hand::key_of(const std::string& page) {
  key id{};
  if (page.size() != id.size()) return std::nullopt;
  std::copy(page.begin(), page.end(), id.begin());
  return id;
}

void pages_at_hand::keep(const key& id, place at) {
  old_.erase(id);
  young_.insert_or_assign(id, std::move(at));
  if (young_.size() < generation_max_) return;
  young_.swap(old_);
  young_.clear();
}

void pages_at_hand::note(const std::string& page, place at) {
  const auto lock = std::scoped_lock{guard_};
  if (const auto id = key_of(page)) keep(*id, std::move(at));
}

void pages_at_hand::forget(const std::string& page) {
  const auto id = key_of(page);
  if (!id) return;
  const auto lock = std::scoped_lock{guard_};
  young_.erase(*id);
  old_.erase(*id);
}

std::optional<pages_at_hand::place> pages_at_hand::find(const std::string& page) {
  const auto id = key_of(page);
  if (!id) return std::nullopt;
  const auto lock = std::scoped_lock{guard_};
  if (const auto young = young_.find(*id); young != young_.end()) return young->second;
  const auto old = old_.find(*id);
  if (old == old_.end()) return std::nullopt;
  auto at = old->second;
  keep(*id, at);
  return at;
}

static buffer read_verified(file& data, const pages_at_hand::place& at, const std::string& page,
                            std::uint64_t offset, std::uint64_t length) {
  const auto header = read_header(data, at.where, at.salt, page, patience::at_hand);
  if (!header) return nullptr;
  auto bytes = read_blocks(data, at.where, *header, offset, length, patience::at_hand);
  return bytes ? std::move(*bytes) : nullptr;
}

buffer pages_at_hand::read_sectors(file& data, const place& at, const std::string& page,
                                   std::uint64_t offset, std::uint64_t length) {
  const auto is_known = sums_.knows(page, offset);
  const auto unit = is_known ? sector_sums::sector_bytes : block_bytes;
  const auto from = offset / unit * unit;
  const auto end =
      std::min<std::uint64_t>((offset + length + unit - 1) / unit * unit, at.where.length);
  if (is_known) {
    const auto bytes =
        data.pread_at_hand(at.where.offset + at.where.header_bytes + from, end - from);
    if (!bytes || !sums_.match(page, from, *bytes)) return nullptr;
    return std::make_shared<const std::string>(*bytes, offset - from, length);
  }
  const auto block = read_verified(data, at, page, from, end - from);
  if (!block) return nullptr;
  sums_.note(page, from, *block);
  return std::make_shared<const std::string>(*block, offset - from, length);
}

buffer pages_at_hand::read(const std::string& page, std::uint64_t offset, std::uint64_t length) {
  const auto at = find(page);
  if (!at || length == 0 || offset > at->where.length || length > at->where.length - offset)
    return nullptr;
  const auto data = at->extent.lock();
  if (!data) return nullptr;
  if (at->where.length >= block_bytes && length <= block_bytes / 4 &&
      offset % block_bytes + length <= block_bytes)
    return read_sectors(*data, *at, page, offset, length);
  return read_verified(*data, *at, page, offset, length);
}

std::optional<page_range> pages_at_hand::range(const std::string& page, std::uint64_t offset,
                                               std::uint64_t length, verifier by) {
  const auto at = find(page);
  const auto data = at ? at->extent.lock() : nullptr;
  if (!data) return std::nullopt;
  if (by == verifier::receiver && reads_for_receiver_.exchange(true)) return std::nullopt;
  auto read = read_range(*data, at->where, at->salt, page, offset, length, patience::at_hand, by);
  if (by == verifier::receiver) reads_for_receiver_ = false;
  if (!read) return std::nullopt;
  return std::move(*read);
}

}  // namespace dunlin::extents
