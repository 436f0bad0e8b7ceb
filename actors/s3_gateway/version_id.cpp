#include "actors/s3_gateway/version_id.hpp"

#include "actors/s3_gateway/error.hpp"
#include "messages/importing/imported.hpp"

#include <fmt/format.h>

#include <algorithm>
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

bool may_be_a_version(std::string_view text) {
  return !text.empty() && text.size() <= importing::foreign_version_bytes_max &&
         std::ranges::all_of(text, [](char one) { return one > ' ' && one <= '~'; });
}

void check_version_parameter(const target& where) {
  if (!may_be_a_version(where.value("versionId"))) version_named(where);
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
