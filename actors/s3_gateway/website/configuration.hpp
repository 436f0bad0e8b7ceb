/// WEBSITE CONFIGURATION: its XML, and where its rules send a request. Pure.
#pragma once

#include "actors/s3_gateway/xml.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/http/exchange.hpp"

namespace dunlin::s3 {

/// Throws MalformedXML, InvalidArgument or InvalidRequest.
v1::Website read_website(const xml_element& configuration);
std::string website_document(const v1::Website& site);

struct redirection {
  int status = 0;
  std::string location;
};

/// Applies the first rule that matches. `error_status` is 0 before the object has been read.
std::optional<redirection> redirection_of(const v1::Website& site, const http::request& request,
                                          const std::string& key, int error_status);

}  // namespace dunlin::s3
