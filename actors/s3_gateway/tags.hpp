/// TAGS of objects and buckets, between headers, XML and records. Kept in the order of their keys.
/// Pure.
#pragma once

#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/xml.hpp"

#include <string>
#include <string_view>

namespace dunlin::s3 {

inline constexpr int object_tags_max = 10;
inline constexpr int bucket_tags_max = 50;

/// Sorts them. Throws BadRequest for too many, InvalidTag for a bad or doubled one.
void check_tags(stored_headers& tags, int most);

/// A Tag element, unchecked. Throws MalformedXML.
v1::Header read_tag(const xml_element& tag);
/// An element that holds Tag elements. Throws as both.
stored_headers read_tags(const xml_element& set, int most);
/// x-amz-tagging. Throws InvalidArgument, too.
stored_headers tags_in(const http::request& request);
std::string tagging_header(const stored_headers& tags);

/// A Tag element each.
void write_tags(xml_writer& xml, const stored_headers& tags);

}  // namespace dunlin::s3
