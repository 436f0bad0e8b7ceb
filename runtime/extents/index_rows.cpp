#include "runtime/extents/index_rows.hpp"

#include "messages/page_id.hpp"

#include <algorithm>
#include <charconv>
#include <cstdio>

namespace dunlin::extents {

namespace {

constexpr std::string_view suffix = ".extent";
constexpr std::size_t place_bytes = 4 + 4 + 8 + 4 + 4 + 8;
constexpr std::size_t listing_bytes_min = 4 + 8 + 8 + 2 + 2;
constexpr std::size_t extent_row_bytes = 8 + 8 + 8 + 8;
constexpr std::size_t counts_bytes = 8 + (ranges_in_a_group * (8 + 8));

/// Big endian, so that keys sort as numbers.
void put(std::string& out, std::uint64_t value, int bytes) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8)
    out.push_back(static_cast<char>(value >> shift & 0xff));
}

std::uint64_t take(std::string_view& in, std::size_t bytes) {
  std::uint64_t value = 0;
  for (const auto c : in.substr(0, bytes))
    value = value << 8 | static_cast<unsigned char>(c);
  in.remove_prefix(bytes);
  return value;
}

}  // namespace

std::string page_key(std::string_view page) { return "i" + std::string(page); }

std::optional<std::string> page_of_key(std::string_view key) {
  if (key.size() != 1 + page_id_bytes || key[0] != 'i') return {};
  return std::string(key.substr(1));
}

std::string set_key(std::uint32_t replica_set, std::string_view page) {
  std::string key = "s";
  put(key, replica_set, 4);
  key += page;
  return key;
}

std::optional<std::string> page_of_set_key(std::uint32_t replica_set, std::string_view key) {
  const auto prefix = set_key(replica_set, {});
  if (key.size() != prefix.size() + page_id_bytes || !key.starts_with(prefix)) return {};
  return std::string(key.substr(prefix.size()));
}

std::string encode(const page_place& place) {
  std::string out;
  put(out, place.extent, 4);
  put(out, place.header_bytes, 4);
  put(out, place.offset, 8);
  put(out, place.length, 4);
  put(out, place.replica_set, 4);
  put(out, static_cast<std::uint64_t>(place.written_ms), 8);
  return out;
}

std::optional<page_place> decode_place(std::string_view value) {
  if (value.size() != place_bytes) return {};
  page_place place;
  place.extent = static_cast<std::uint32_t>(take(value, 4));
  place.header_bytes = static_cast<std::uint32_t>(take(value, 4));
  place.offset = take(value, 8);
  place.length = static_cast<std::uint32_t>(take(value, 4));
  place.replica_set = static_cast<std::uint32_t>(take(value, 4));
  place.written_ms = static_cast<std::int64_t>(take(value, 8));
  if (place.extent == 0) return {};
  return place;
}

std::string counted_key() { return page_key(std::string(page_id_bytes, '\xff')); }

std::string counted_value() { return encode(page_place{}); }

std::string encode_listing(const page_header& header) {
  std::string out;
  put(out, header.length, 4);
  put(out, static_cast<std::uint64_t>(header.written_ms), 8);
  put(out, sums_digest(header), 8);
  put(out, header.item.bucket_id.size(), 2);
  put(out, header.item.key.size(), 2);
  return out.append(header.item.bucket_id).append(header.item.key).append(header.item.upload_id);
}

std::optional<page_listing> decode_listing(std::string_view value) {
  if (value.size() < listing_bytes_min) return {};
  page_listing listing;
  listing.length = static_cast<std::uint32_t>(take(value, 4));
  listing.written_ms = static_cast<std::int64_t>(take(value, 8));
  listing.sums = take(value, 8);
  const auto bucket_bytes = take(value, 2);
  const auto key_bytes = take(value, 2);
  if (bucket_bytes + key_bytes > value.size()) return {};
  listing.item.bucket_id = value.substr(0, bucket_bytes);
  listing.item.key = value.substr(bucket_bytes, key_bytes);
  listing.item.upload_id = value.substr(bucket_bytes + key_bytes);
  return listing;
}

std::uint64_t sums_digest(const page_header& header) {
  std::string words;
  put(words, header.length, 4);
  for (const auto sum : header.block_sums)
    put(words, sum, 4);
  return std::max<std::uint64_t>(page_hash(words), 1);
}

std::string position_prefix(std::uint32_t extent) { return "x" + extent_key(extent); }

std::string position_key(const page_place& place) {
  auto key = position_prefix(place.extent);
  put(key, place.offset / step_bytes, 4);
  return key;
}

bool is_position_key(std::string_view key) { return key.size() == 1 + 4 + 4 && key[0] == 'x'; }

std::string extent_key(std::uint32_t number) {
  std::string key;
  put(key, number, 4);
  return key;
}

std::string encode_through(std::uint64_t through) {
  std::string value;
  put(value, through, 8);
  return value;
}

std::uint64_t decode_through(std::string_view value) {
  return value.size() == 8 ? take(value, 8) : 0;
}

std::string extent_row_key(std::uint32_t number) { return "e" + extent_key(number); }

std::optional<std::uint32_t> extent_of_row_key(std::string_view key) {
  if (key.size() != 1 + 4 || take(key, 1) != 'e') return {};
  return static_cast<std::uint32_t>(take(key, 4));
}

std::string encode(const extent_row& row) {
  std::string out;
  for (const auto word : {row.salt, row.pages, row.bytes, row.end})
    put(out, word, 8);
  return out;
}

std::optional<extent_row> decode_extent_row(std::string_view value) {
  if (value.size() != extent_row_bytes) return {};
  extent_row row;
  for (auto* word : {&row.salt, &row.pages, &row.bytes, &row.end})
    *word = take(value, 8);
  return row;
}

std::string counts_key(const count_group& group) {
  std::string key = "c";
  put(key, group.first, 4);
  put(key, group.second, 1);
  return key;
}

std::optional<count_group> group_of_key(std::string_view key) {
  if (key.size() != 1 + 4 + 1 || take(key, 1) != 'c') return {};
  const auto replica_set = static_cast<std::uint32_t>(take(key, 4));
  const auto number = take(key, 1);
  if (number >= digest_ranges / ranges_in_a_group) return {};
  return count_group{replica_set, number};
}

std::string encode(const group_counts& counts) {
  std::string out;
  put(out, counts.bytes, 8);
  for (const auto& range : counts.ranges) {
    put(out, range.pages, 8);
    put(out, range.sum, 8);
  }
  return out;
}

std::optional<group_counts> decode_counts(std::string_view value) {
  if (value.size() != counts_bytes) return {};
  group_counts counts;
  counts.bytes = take(value, 8);
  for (auto& range : counts.ranges) {
    range.pages = take(value, 8);
    range.sum = take(value, 8);
  }
  return counts;
}

std::string extent_name(std::uint32_t number) {
  char digits[16];
  std::snprintf(digits, sizeof digits, "%08u", number);
  return digits + std::string(suffix);
}

std::optional<std::uint32_t> extent_number(std::string_view name) {
  if (!name.ends_with(suffix)) return {};
  name.remove_suffix(suffix.size());
  std::uint32_t number = 0;
  const auto end = name.data() + name.size();
  const auto [stopped, error] = std::from_chars(name.data(), end, number);
  if (error != std::errc{} || stopped != end || number == 0) return {};
  return number;
}

}  // namespace dunlin::extents
