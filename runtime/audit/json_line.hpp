/// Writes a record as one line of JSON. It runs for each request, so it builds no document tree.
#pragma once

#include "runtime/audit/record.hpp"

#include <optional>

namespace dunlin::audit {

/// Longer texts are cut. An object's key fits.
inline constexpr std::size_t text_bytes_max = 1024;
inline constexpr std::size_t line_bytes_max = 640U << 10U;

struct stamp {
  std::int64_t time_ms = 0;
  std::string_view node;
  std::string_view id_prefix;
  std::uint64_t number = 0;
};

/// Appends printable ASCII and a newline, and returns the number of lines. There are several only
/// if the names of `objects` take more than 256 KiB.
std::size_t append_json(std::string& out, const record& one, const stamp& at);

/// Returns the time of a line without its newline, or nothing if it does not begin and end as
/// append_json() writes it.
std::optional<std::int64_t> time_of_line(std::string_view line);
/// Returns the id of a line that has a time.
std::string_view id_of_line(std::string_view line);

/// Returns a text as it appears between the quotes of a line.
std::string escaped(std::string_view text);

}  // namespace dunlin::audit
