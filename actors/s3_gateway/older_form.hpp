/// OLDER FORM: what a command is to a partition that has not agreed to release 2. Clients send
/// checksums unasked, and their writes must go on while a cluster is upgraded. Pure.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <optional>

namespace dunlin::s3 {

/// Does what the first release would have done. None: the client has asked for more than that.
std::optional<v1::Command> older_form(v1::Command command);

}  // namespace dunlin::s3
