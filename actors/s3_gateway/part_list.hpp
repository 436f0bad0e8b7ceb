/// PART LIST: what a client says when it completes an upload, held against the parts that are
/// stored. Pure. The partition checks numbers, ETags and sizes again; here the client learns which
/// part it was.
#pragma once

#include "actors/s3_gateway/checksum.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::s3 {

struct listed_part {
  std::uint32_t number = 0;
  std::string etag;
  std::optional<v1::Checksum> checksum;
};
using part_rows = std::map<std::uint32_t, v1::PartRecord>;

/// Throws MalformedXML or InvalidPartOrder.
std::vector<listed_part> read_part_list(const xml_element& list);

std::string etag_of(const std::vector<listed_part>& parts);

/// Answers the object's size. Throws InvalidPart, EntityTooSmall, InvalidRequest.
std::uint64_t check_parts(const http::request& request, const std::vector<listed_part>& wanted,
                          const part_rows& stored);

/// After check_parts(): of the kind that the upload or else the request names; none if neither
/// does. Throws BadDigest, InvalidRequest, InvalidPartOrder.
std::optional<v1::Checksum> checksum_of_object(const http::request& request,
                                               const v1::UploadRecord& upload,
                                               const std::vector<listed_part>& wanted,
                                               const part_rows& stored);

}  // namespace dunlin::s3
