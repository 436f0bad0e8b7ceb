/// NOTIFICATION CONFIGURATION: S3's document of a bucket's event rules. Pure.
#pragma once

#include "actors/s3_gateway/xml.hpp"
#include "messages/events/rules.hpp"

namespace dunlin::s3 {

/// Throws MalformedXML, InvalidArgument or NotImplemented. A rule whose ARN is not of the region
/// has no target.
events::Rules read_notifications(const xml_element& configuration, const std::string& region,
                                 std::string_view account);
std::string notification_document(const events::Rules& rules);

}  // namespace dunlin::s3
