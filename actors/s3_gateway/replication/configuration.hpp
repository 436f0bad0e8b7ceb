/// The ReplicationConfiguration of S3, between XML and the stored rules.
#pragma once

#include "actors/s3_gateway/xml.hpp"
#include "messages/replication/rules.hpp"

namespace dunlin::s3 {

replication::Rules read_replication(const xml_element& configuration);
std::string replication_document(const replication::Rules& rules);

}  // namespace dunlin::s3
