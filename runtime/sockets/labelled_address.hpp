/// A further address of a port. Its connections carry the label, which no client can influence.
#pragma once

#include "runtime/sockets/endpoint.hpp"
#include "runtime/sockets/tls_context.hpp"

namespace dunlin::sockets {

struct labelled_address {
  endpoint where;
  std::string label;
  tls_context tls{};  ///< null: that of the port
};

}  // namespace dunlin::sockets
