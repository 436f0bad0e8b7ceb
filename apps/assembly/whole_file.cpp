#include "apps/assembly/whole_file.hpp"

#include "runtime/disk/crc32c.hpp"
#include "runtime/disk/path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::assembly {

result<void> write_whole_file(disk& storage, const std::string& path, const std::string& bytes) {
  const auto folder = folder_of(path);
  const auto fresh_path = path + ".new";
  if (auto done = storage.make_folder(folder); !done) return done;
  // A failed write may have left a torn temporary file. Its removal must be durable before the name
  // is used again, or a power failure could keep the rename, lose the removal, and put the torn
  // file in place. The sync is needed even if the file is gone: the write that removed it may have
  // failed too.
  if (auto done = storage.remove(fresh_path); !done && done.error() != ec::not_found) return done;
  if (auto done = storage.sync_folder(folder); !done) return done;
  auto to = storage.open(fresh_path, disk::mode::create);
  if (!to) return to.error();
  if (auto done = (*to)->pwrite(0, bytes); !done) return done.error();
  if (auto done = (*to)->sync(); !done) return done.error();
  if (auto done = storage.rename(fresh_path, path); !done) return done.error();
  return storage.sync_folder(folder);
}

result<std::optional<std::string>> read_whole_file(disk& storage, const std::string& path,
                                                   std::size_t bytes_max) {
  const auto there = storage.exists(path);
  if (!there) return there.error();
  if (!*there) return std::optional<std::string>{};
  auto from = storage.open(path, disk::mode::read);
  if (!from) return from.error();
  auto bytes = (*from)->pread(0, bytes_max + 1);
  if (!bytes) return bytes.error();
  if (bytes->size() > bytes_max) return ec::damaged;
  return std::optional{std::move(*bytes)};
}

std::string checksummed(const google::protobuf::MessageLite& record) {
  const auto bytes = record.SerializeAsString();
  return fmt::format("{:08x}", crc32c(bytes)) + bytes;
}

bool parse_checksummed(std::string_view bytes, google::protobuf::MessageLite& into) {
  constexpr std::size_t crc_digits = 8;
  const auto record = bytes.substr(std::min(crc_digits, bytes.size()));
  return bytes.substr(0, crc_digits) == fmt::format("{:08x}", crc32c(record)) &&
         into.ParseFromArray(record.data(), static_cast<int>(record.size()));
}

}  // namespace dunlin::assembly
