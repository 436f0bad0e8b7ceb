/// SOURCE LISTING: reads the pages of another store's listings. Pure.
#pragma once

#include "apps/importing/key_plan.hpp"

#include <deque>

namespace dunlin::importing {

enum class listing_kind : std::uint8_t {
  versions,  ///< ListObjectVersions
  objects,   ///< ListObjectsV2, whose objects count as null versions
};

/// One page, in the order of the document.
struct version_page {
  std::deque<key_versions> keys;  ///< the last one may continue on the next page
  std::string next_query;         ///< empty: this is the last page
};

std::string first_query(listing_kind kind);
/// Throws `obstacle` if the document is malformed.
version_page parse_page(listing_kind kind, const std::string& body);

/// These two also read the headers of objects. The second throws `obstacle`.
std::string bare_etag(std::string_view text);
std::int64_t time_in(std::string_view text);

}  // namespace dunlin::importing
