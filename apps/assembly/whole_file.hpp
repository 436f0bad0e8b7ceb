/// WHOLE FILE: small files of a node that are replaced as one: after a power failure at any moment
/// either the old bytes are there or the new ones.
#pragma once

#include "runtime/disk/disk.hpp"

#include <google/protobuf/message_lite.h>

#include <optional>
#include <string>

namespace dunlin::assembly {

/// Makes the folder too. Durable when it returns.
result<void> write_whole_file(disk& storage, const std::string& path, const std::string& bytes);

/// None: there is no such file. ec::damaged: it is longer than `bytes_max`.
result<std::optional<std::string>> read_whole_file(disk& storage, const std::string& path,
                                                   std::size_t bytes_max);

/// Eight hexadecimal digits of CRC-32C, then the record.
std::string checksummed(const google::protobuf::MessageLite& record);
/// False: the bytes are damaged.
bool parse_checksummed(std::string_view bytes, google::protobuf::MessageLite& into);

}  // namespace dunlin::assembly
