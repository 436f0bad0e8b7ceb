#pragma once

#include <string_view>

namespace dunlin::http {

/// A relay adds this header to a read that it sends again, because the first may have been served.
inline constexpr std::string_view repeated_header = "x-dunlin-via-again";

}  // namespace dunlin::http
