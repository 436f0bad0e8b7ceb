/// CONTENT TYPE: the type of a file that has none stored, by the end of its name.
#pragma once

#include <string_view>

namespace dunlin::s3 {

/// Returns an empty text for an unknown extension. The table is built in, so all nodes agree.
std::string_view content_type_by_name(std::string_view key);

}  // namespace dunlin::s3
