/// UNIX PORT: a stream_port that listens at a path of the file system. It dials nobody.
#pragma once

#include "runtime/sockets/io_threads.hpp"
#include "runtime/sockets/stream_port.hpp"

namespace dunlin::sockets {

/// The endpoint's host is the path. The socket has mode 0660 from the moment that it is there; one
/// that a dead process has left is replaced, and PATH.lock tells that from one in use. Of listen():
/// ec::unavailable: in use; ec::already_exists: the path is something else; ec::invalid_argument:
/// too long; ec::disk_full; ec::io_error.
std::shared_ptr<stream_port> make_unix_port(std::shared_ptr<io_threads> threads);

}  // namespace dunlin::sockets
