// What the extent store does when it opens: index and extents are brought together again.
#include "messages/page_id.hpp"
#include "runtime/disk/crc32c.hpp"
#include "runtime/disk/renew.hpp"
#include "runtime/extents/extent_store.hpp"
#include "runtime/extents/guarded.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::extents {

namespace {

std::optional<std::uint64_t> salt_at(file& data, std::uint64_t offset) {
  const auto bytes = data.pread(offset, header_bytes_max);
  return bytes ? salt_of(*bytes) : std::nullopt;
}

/// What else knows of an extent whose start cannot be read.
struct traces {
  std::optional<std::uint64_t> salt;
  bool has_rows = false;
};

/// Every page's header has the salt. Only the first place and those of rows are looked at:
/// elsewhere an object's bytes might pass for a header.
traces traces_of(std::uint32_t number, file& data, kv_store& index) {
  traces found{salt_at(data, step_bytes)};
  index.scan(table::pages, page_key({}), [&](std::string_view key, std::string_view value) {
    if (found.salt || !page_of_key(key)) return false;
    const auto where = decode_place(value);
    if (!where || where->extent != number) return true;
    found.has_rows = true;
    found.salt = salt_at(data, where->offset);
    return true;
  });
  return found;
}

/// Right, and of the header that was found there before.
bool is_whole(std::string_view bytes, const page_header& header, std::uint64_t salt) {
  const auto again = decode(bytes, salt);
  if (!again || again->header != header) return false;
  const auto page = bytes.substr(again->encoded_bytes);
  return page.size() == header.length && block_sums(page) == header.block_sums;
}

}  // namespace

result<void> extent_store::recover() {
  if (auto done = disk_.make_folder(options_.folder); !done) return done;
  auto names = disk_.list(options_.folder);
  if (!names) return names.error();
  const lock held(mutex_);
  return guarded(index_failed_, [&]() -> result<void> {
    for (const auto& name : *names)
      if (const auto number = extent_number(name)) {
        extents_[*number];
        numbers_used_ = std::max(numbers_used_, *number);
      }
    for (auto at = extents_.begin(); at != extents_.end();) {
      const auto usable = read_salt(held, at->first);
      if (!usable) return usable.error();
      // A crash while an extent was made leaves a file without a start: it holds no page.
      at = *usable ? std::next(at) : extents_.erase(at);
    }
    count_rows(held);
    for (const auto& [number, state] : extents_)
      if (auto done = recover_extent(held, number); !done) return done;
    commit(held);
    beside_ = index_->background();
    return {};
  });
}

result<bool> extent_store::read_salt(const lock& held, std::uint32_t number) {
  auto data = open_extent(held, number);
  if (!data) return data.error();
  const auto start = (*data)->pread(0, step_bytes + 1);
  if (!start) return start.error();
  const auto salt = decode_extent_start(*start);
  if (salt) extents_[number].salt = *salt;
  if (salt) return true;
  // Pages come only after the start is durable.
  if (start->size() <= step_bytes) return false;
  const auto left = traces_of(number, **data, *index_);
  log::warn("extents.start_damaged",
            {{"file", extent_name(number)}, {"restored", left.salt.has_value()}});
  // With its rows kept, reads say `damaged`, and the pages come again from others.
  if (!left.salt) return left.has_rows;
  extents_[number].salt = *left.salt;
  if (auto done = (*data)->pwrite(0, encode_extent_start(*left.salt)); !done) return done.error();
  if (auto done = (*data)->sync(); !done) return done.error();
  return true;
}

void extent_store::count_rows(const lock& held) {
  std::map<std::string, place> lost;
  index_->scan(table::pages, page_key({}), [&](std::string_view key, std::string_view value) {
    const auto page = page_of_key(key);
    if (!page) return false;
    const auto where = decode_place(value);
    if (!where) return true;
    count(*page, *where);
    if (auto at = extents_.find(where->extent); at != extents_.end())
      at->second.add(*where);
    else
      lost.emplace(*page, *where);
    return true;
  });
  for (const auto& [page, where] : lost)
    erase_row(held, page, where);
}

result<void> extent_store::recover_extent(const lock& held, std::uint32_t number) {
  auto data = open_extent(held, number);
  if (!data) return data.error();
  const auto size = (*data)->size();
  if (!size) return size.error();
  const auto row = index_->get(table::extents, extent_key(number));
  const auto through = std::max<std::uint64_t>(row ? decode_through(*row) : 0, step_bytes);
  // No extent of a former life grows: a place is never used twice. The index may have lost its last
  // commits with this crash, and find them again after the next one, where the log of SQLite is
  // written anew as it was: rows, and how far the extent is indexed, must then still be true.
  return scan_extent(held, **data, number, through, *size);
}

result<void> extent_store::scan_extent(const lock& held, file& data, std::uint32_t number,
                                       std::uint64_t from, std::uint64_t size) {
  const auto salt = extents_[number].salt;
  auto good_end = from;
  for (auto at = from; at < size;) {
    const auto bytes = data.pread(at, header_bytes_max);
    if (!bytes) return bytes.error();
    const auto found = decode(*bytes, salt);
    if (!found) {
      at += step_bytes;
      continue;
    }
    const auto& header = found->header;
    const place where{number,
                      static_cast<std::uint32_t>(found->encoded_bytes),
                      at,
                      header.length,
                      header.replica_set,
                      header.written_ms};
    const auto taken = index_found_page(held, data, header, where);
    if (!taken) return taken.error();
    at = where.end();
    if (*taken) good_end = at;
  }
  if (good_end == from) return {};
  put_indexed_through(held, number, good_end);
  return data.sync();
}

result<bool> extent_store::index_found_page(const lock& held, file& data, const page_header& header,
                                            const place& where) {
  // A page whose sync failed comes again: the later copy is the one that was acknowledged.
  if (const auto known = find(held, header.page); known && known->extent > where.extent)
    return true;
  const auto bytes = data.pread(where.offset, where.header_bytes + std::size_t{where.length});
  if (!bytes) return bytes.error();
  // Torn by the crash, so never acknowledged: a page is answered only after its sync.
  if (!is_whole(*bytes, header, extents_[where.extent].salt)) {
    DUNLIN_REACHED("extents.torn_page_dropped");
    return false;
  }
  DUNLIN_REACHED("extents.page_found_by_header");
  // It may be the memory of the machine that has it, after a sync that failed in a former life.
  if (auto renewed = renew_as_read(data, where.offset, *bytes); !renewed) return renewed.error();
  // An older copy of the same page was damaged and replaced; its place is only lost space.
  put_row(held, header.page, where);
  if (rows_waiting_ < options_.rows_per_commit) return true;
  // The row must not outlive the page.
  if (auto done = data.sync(); !done) return done.error();
  commit(held);
  return true;
}

}  // namespace dunlin::extents
