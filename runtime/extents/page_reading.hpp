/// PAGE READING: a page's header and a range of its bytes, from its extent, verified. Internal to
/// the folder.
#pragma once

#include "runtime/disk/disk.hpp"
#include "runtime/extents/index_rows.hpp"
#include "runtime/extents/page_header.hpp"
#include "runtime/extents/page_store.hpp"

#include <cstdint>
#include <string>

namespace dunlin::extents {

enum class patience : std::uint8_t {
  waits,
  at_hand,  ///< unavailable where the disk would have to be waited for
};

/// Errors: not_found (freed), damaged, and those of the file.
result<page_header> read_header(file& data, const page_place& where, std::uint64_t salt,
                                const std::string& page, patience how = patience::waits);

/// Reads the whole blocks that hold [offset, offset + length), checks them, answers that range.
result<buffer> read_blocks(file& data, const page_place& where, const page_header& header,
                           std::uint64_t offset, std::uint64_t length,
                           patience how = patience::waits);

/// Reads the header and the range, as page_store::read() describes it.
result<page_range> read_range(file& data, const page_place& where, std::uint64_t salt,
                              const std::string& page, std::uint64_t offset, std::uint64_t length,
                              patience how = patience::waits, verifier by = verifier::store);

}  // namespace dunlin::extents
