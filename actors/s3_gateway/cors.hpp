/// CORS: which pages of other origins may use a bucket, as its rules say. Pure.
#pragma once

#include "actors/s3_gateway/xml.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/http/exchange.hpp"

#include <vector>

namespace dunlin::s3 {

/// Throws MalformedXML or InvalidRequest.
v1::CorsRules read_cors(const xml_element& configuration);
void write_cors(xml_writer& xml, const v1::CorsRules& all);

/// Returns a rule that allows these origins every method and header, or no rule without origins.
v1::CorsRules cors_for(const std::vector<std::string>& origins);

/// For the answer to a request with an Origin, a preflight or not. Empty: no rule allows it.
std::vector<http::header> cors_headers(const v1::CorsRules& all, const http::request& request);

/// On which an answer depends once the bucket has rules; caches between must know.
http::header cors_vary();

}  // namespace dunlin::s3
