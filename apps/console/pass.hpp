/// PASS: carries an S3, IAM or STS request that the page has signed. It adds no rights. The answer
/// is opaque bytes with renamed headers, so no object becomes a document of the console's origin.
#pragma once

#include "runtime/http/exchange.hpp"

namespace dunlin::console {

/// The request is in the headers Pass-Method, Pass-Target and Pass-Header-NAME. The answer has
/// Pass-Status and Pass-Header-NAME.
void pass(const http::exchange_ptr& outer, const http::acceptor& s3);

}  // namespace dunlin::console
