/// DOCUMENTS that clients send: an element that is not understood is refused, since it would be a
/// wish that nobody grants. All of these throw MalformedXML.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "actors/s3_gateway/xml.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::s3 {

/// The request's body. Throws as read_all(), too.
task<xml_element> read_body_as(context& c, std::string_view root,
                               std::size_t bytes_max = xml_bytes_max);

failure malformed_xml(const std::string& why);

/// Its children are of these names: `once` each at most, `often` in any number.
void expect_children(const xml_element& in, const names& once, const names& often = {});

const xml_element& child_of(const xml_element& in, std::string_view name);

/// None: there is no such child.
std::optional<std::int64_t> number_in(const xml_element& in, std::string_view name);
std::optional<bool> truth_in(const xml_element& in, std::string_view name);

}  // namespace dunlin::s3
