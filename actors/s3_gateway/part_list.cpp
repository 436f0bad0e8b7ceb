#include "actors/s3_gateway/part_list.hpp"

#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/listing.hpp"

#include <algorithm>

namespace dunlin::s3 {

namespace {

constexpr std::uint64_t part_bytes_min = 5u << 20;

std::optional<v1::Checksum> listed_checksum(const xml_element& part) {
  constexpr std::string_view prefix = "Checksum";
  std::optional<v1::Checksum> found;
  for (const auto& field : part.children) {
    if (!field.name.starts_with(prefix) || trimmed(field.text).empty()) continue;
    const auto kind = checksum_named(field.name.substr(prefix.size()));
    if (!kind) throw error("NotImplemented", field.name + " is not implemented.");
    if (found) throw error("InvalidRequest", "Name one checksum of a part, not several.");
    found = read_checksum(*kind, field.text);
  }
  return found;
}

bool same_checksum(const v1::Checksum& a, const v1::Checksum& b) {
  return a.algorithm() == b.algorithm() && a.value() == b.value();
}

/// A composite checksum can be checked by a reader only if it knows how the parts lie.
void expect_every_part(const std::vector<listed_part>& wanted) {
  for (const auto& part : wanted)
    if (!part.checksum)
      throw error("InvalidRequest",
                  "The upload was begun with a checksum: name that of each part, also of part " +
                      std::to_string(part.number) + ".");
  if (wanted.back().number != wanted.size())
    throw error("InvalidPartOrder", "Number parts with checksums from 1, without gaps.");
}

}  // namespace

std::vector<listed_part> read_part_list(const xml_element& list) {
  std::vector<listed_part> out;
  for (const auto& part : list.children) {
    const auto number = parse_number(trimmed(part.text_of("PartNumber")), part_number_max);
    auto etag = unquoted(part.text_of("ETag"));
    if (part.name != "Part" || !number || *number == 0 || etag.empty()) throw error("MalformedXML");
    if (!out.empty() && out.back().number >= *number) throw error("InvalidPartOrder");
    out.push_back({static_cast<std::uint32_t>(*number), std::move(etag), listed_checksum(part)});
  }
  if (out.empty()) throw error("MalformedXML");
  return out;
}

std::string etag_of(const std::vector<listed_part>& parts) {
  crypto::md5 all;
  for (const auto& part : parts) {
    const auto raw = crypto::from_hex(part.etag);
    if (!raw) throw error("InvalidPart");
    all.update(*raw);
  }
  return crypto::hex(all.finish()) + "-" + std::to_string(parts.size());
}

std::uint64_t check_parts(const http::request& request, const std::vector<listed_part>& wanted,
                          const part_rows& stored) {
  std::uint64_t size = 0;
  for (const auto& part : wanted) {
    const auto found = stored.find(part.number);
    if (found == stored.end() || found->second.etag() != part.etag ||
        (part.checksum && !same_checksum(*part.checksum, found->second.checksum()))) {
      auto invalid = error("InvalidPart");
      invalid.details = {{"PartNumber", std::to_string(part.number)}, {"ETag", part.etag}};
      throw invalid;
    }
    const bool last = &part == &wanted.back();
    if (!last && found->second.size() < part_bytes_min) {
      auto small = error("EntityTooSmall");
      small.details = {{"ProposedSize", std::to_string(found->second.size())},
                       {"MinSizeAllowed", std::to_string(part_bytes_min)},
                       {"PartNumber", std::to_string(part.number)},
                       {"ETag", part.etag}};
      throw small;
    }
    size += found->second.size();
  }
  const auto* said = find_header(request, "x-amz-mp-object-size");
  if (said && parse_number(trimmed(*said), UINT64_MAX) != size)
    throw error("InvalidRequest", "The parts have " + std::to_string(size) +
                                      " bytes, not as many as x-amz-mp-object-size says.");
  return size;
}

std::optional<v1::Checksum> checksum_of_object(const http::request& request,
                                               const v1::UploadRecord& upload,
                                               const std::vector<listed_part>& wanted,
                                               const part_rows& stored) {
  const auto said = checksum_in(request);
  auto kind = upload.has_checksum() ? upload.checksum() : said.value_or(v1::Checksum());
  if (kind.algorithm() == v1::Checksum::NONE) kind.set_algorithm(default_checksum);
  if (!is_crc(kind.algorithm())) kind.set_composite(true);
  const auto type = header_text(request, "x-amz-checksum-type");
  if ((said || upload.has_checksum()) && !type.empty() && type != checksum_type(kind))
    throw error("BadDigest",
                "The upload's checksum is of type " + std::string(checksum_type(kind)) + ".");
  std::vector<const v1::PartRecord*> parts;
  for (const auto& part : wanted)
    parts.push_back(&stored.at(part.number));
  const bool known = std::ranges::all_of(
      parts, [&](const auto* part) { return part->checksum().algorithm() == kind.algorithm(); });
  // The parts came with checksums of their own, or through a node of an earlier release.
  if (!known && !said) return {};
  if (!known)
    throw error("InvalidRequest",
                "Not every part has such a checksum: name its algorithm when you "
                "begin the upload.");
  if (upload.checksum().composite()) expect_every_part(wanted);
  auto whole = checksum_of_parts(kind, parts);
  const bool wrong_count = said && said->composite() &&
                           header_text(request, checksum_header(said->algorithm())) !=
                               checksum_text(whole, static_cast<int>(parts.size()));
  if (wrong_count || (said && !same_checksum(*said, whole)))
    throw error("BadDigest", "The checksum you specified did not match that of the parts.");
  return whole;
}

}  // namespace dunlin::s3
