#include "actors/s3_gateway/version_id.hpp"

#include "actors/s3_gateway/error.hpp"

#include <fmt/format.h>

#include <charconv>

namespace dunlin::s3 {

std::string show_version(std::uint64_t id) { return id == 0 ? "null" : fmt::format("{:016x}", id); }

std::optional<v1::VersionId> parse_version(std::string_view text) {
  std::uint64_t id = 0;
  std::from_chars(text.data(), text.data() + text.size(), id, 16);
  // One spelling a version: policies compare the text.
  if (show_version(id) != text) return {};
  v1::VersionId out;
  out.set_id(id);
  return out;
}

std::optional<v1::VersionId> version_named(const target& where, std::string_view name) {
  const auto* text = where.find(name);
  if (!text) return {};
  auto id = parse_version(*text);
  if (!id)
    throw error("InvalidArgument", "The " + std::string(name) +
                                       " is invalid: give one as ListObjectVersions shows it.");
  return id;
}

}  // namespace dunlin::s3
