/// EXTERNAL PAGES: a page in another store has a checksum after each 64 KiB, so one ranged GET can
/// be verified. The checksum also covers the page's id and the block's number. Pure.
#pragma once

#include <string>

#include "messages/vocabulary.hpp"

namespace dunlin::classes {

std::string with_checksums(const std::string& page, std::string_view bytes);
/// Returns "FIRST-LAST": the stored bytes that a range of the page needs.
std::string stored_range(std::size_t offset, std::size_t length);
/// Takes what the store has sent for that range. Returns null if it is damaged or too short.
buffer verified_range(const std::string& page, std::string stored, std::size_t offset,
                      std::size_t length);

}  // namespace dunlin::classes
