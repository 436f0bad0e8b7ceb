#include "runtime/coding/codec.hpp"

#include <isa-l/erasure_code.h>

#include <algorithm>
#include <bit>
#include <boost/endian/conversion.hpp>

#include "messages/unfilled.hpp"
#include "runtime/disk/crc32c.hpp"

namespace dunlin::coding {
namespace {

using matrix = std::vector<unsigned char>;
using regions = std::vector<unsigned char*>;

/// ISA-L takes its inputs as mutable, but does not change them.
unsigned char* region_at(std::string_view bytes, std::size_t offset = 0) {
  return std::bit_cast<unsigned char*>(&bytes[offset]);
}

/// ISA-L's Vandermonde matrix cannot decode every loss of a wide code.
matrix generator_of(const code& of) {
  matrix rows(of.width() * of.data);
  gf_gen_cauchy1_matrix(rows.data(), static_cast<int>(of.width()), static_cast<int>(of.data));
  return rows;
}

void multiply(unsigned char* rows, regions& from, regions& to, std::size_t length) {
  constexpr std::size_t table_bytes = 32;
  const auto inputs = static_cast<int>(from.size()), outputs = static_cast<int>(to.size());
  matrix tables(table_bytes * from.size() * to.size());
  ec_init_tables(inputs, outputs, rows, tables.data());
  ec_encode_data(static_cast<int>(length), inputs, outputs, tables.data(), from.data(), to.data());
}

}  // namespace

std::vector<summed_page> code::encode_shared(const buffer& stripe) const {
  const auto length = payload_bytes(stripe->size());
  std::vector<summed_page> all(width());
  std::vector<std::string> rests(width());
  std::vector<std::string_view> payloads;
  regions from, to;
  std::string_view left = *stripe;
  for (std::size_t column = 0; column < width(); ++column) {
    const auto part = left.substr(0, length);
    left.remove_prefix(part.size());
    if (part.size() == length) {
      all[column] = {.lender = stripe, .front = part};
      payloads.push_back(part);
    } else {
      auto& own = rests[column] = unfilled(length + trailer_bytes());
      own.resize(length);
      if (column < data) std::fill(std::ranges::copy(part, own.begin()).out, own.end(), '\0');
      payloads.emplace_back(own);
    }
    (column < data ? from : to).push_back(region_at(payloads.back()));
  }
  multiply(&generator_of(*this)[data * data], from, to, length);
  std::string trailer(trailer_bytes(), '\0');
  for (std::size_t column = 0; column < width(); ++column) {
    auto& sums = all[column].block_sums;
    extend_block_sums(sums, 0, payloads[column]);
    boost::endian::store_little_u32(region_at(trailer, 4 * column), join_block_sums(sums, length));
  }
  for (std::size_t column = 0; column < width(); ++column) {
    extend_block_sums(all[column].block_sums, length, trailer);
    all[column].rest = std::make_shared<const std::string>(std::move(rests[column] += trailer));
  }
  return all;
}

std::vector<buffer> code::encode(std::string_view stripe) const {
  std::vector<buffer> all;
  all.reserve(width());
  for (const auto& fragment : encode_shared(std::make_shared<const std::string>(stripe)))
    all.push_back(fragment.joined());
  return all;
}

bool code::is_fragment(std::size_t column, std::string_view fragment) const {
  if (fragment.size() <= trailer_bytes()) return false;
  const auto length = fragment.size() - trailer_bytes();
  return crc32c(fragment.substr(0, length)) ==
         boost::endian::load_little_u32(region_at(fragment, length + (4 * column)));
}

bool code::is_fragment(std::size_t column, std::string_view fragment, std::uint32_t crc) const {
  if (fragment.size() <= trailer_bytes()) return false;
  const auto trailer = fragment.substr(fragment.size() - trailer_bytes());
  // Continued over the same trailer, two checksums are equal only if they were equal before it.
  return crc32c(trailer, boost::endian::load_little_u32(region_at(trailer, 4 * column))) == crc;
}

buffer code::rebuild(std::size_t column, const fragment_map& others) const {
  if (others.size() < data || others.begin()->second->size() <= trailer_bytes()) return nullptr;
  const auto rebuilt = std::make_shared<std::string>(*others.begin()->second);
  const auto generator = generator_of(*this);
  matrix chosen, inverse(data * data), row(data);
  regions from, to{region_at(*rebuilt)};
  for (auto other = others.begin(); from.size() < data; ++other) {
    if (other->second->size() != rebuilt->size()) return nullptr;
    from.push_back(region_at(*other->second));
    std::copy_n(&generator[other->first * data], data, std::back_inserter(chosen));
  }
  if (gf_invert_matrix(chosen.data(), inverse.data(), static_cast<int>(data)) != 0) return nullptr;
  for (std::size_t i = 0; i < data; ++i)
    for (std::size_t j = 0; j < data; ++j)
      row[i] ^= gf_mul(generator[(column * data) + j], inverse[(j * data) + i]);
  multiply(row.data(), from, to, rebuilt->size() - trailer_bytes());
  return is_fragment(column, *rebuilt) ? rebuilt : nullptr;
}

}  // namespace dunlin::coding
