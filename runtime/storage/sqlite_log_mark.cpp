#include "runtime/storage/sqlite_log_mark.hpp"

#include "runtime/disk/crc32c.hpp"
#include "runtime/disk/path.hpp"
#include "runtime/storage/sqlite_stamp.hpp"

namespace dunlin {
namespace {

// A mark holds the salt and the checksum from the log's head, the frames, and its own CRC.
constexpr std::size_t log_salt_at = 16, log_salt_bytes = 8;
constexpr std::size_t mark_frames_at = 16, mark_crc_at = 20, mark_bytes = 24;

void append_number(std::string& to, std::uint32_t number) {
  for (const unsigned shift : {24U, 16U, 8U, 0U})
    to += static_cast<char>(number >> shift & 0xffU);
}

/// Returns nothing if the file is missing.
result<std::string> start_of_file(disk& storage, const std::string& path, std::size_t bytes) {
  const auto opened = storage.open(path, disk::mode::read);
  if (opened) return (*opened)->pread(0, bytes);
  if (opened.error() == ec::not_found) return std::string();
  return opened.error();
}

result<void> write_log_mark(disk& storage, const std::string& path, std::string_view mark) {
  const auto opened = storage.open(path, disk::mode::create);
  if (!opened) return opened.error();
  const auto before = (*opened)->pread(0, mark_bytes);
  if (!before) return before.error();
  if (auto written = (*opened)->pwrite(0, mark); !written) return written;
  if (auto synced = (*opened)->sync(); !synced) return synced;
  return before->empty() ? storage.sync_folder(folder_of(path)) : result<void>();
}

}  // namespace

result<void> mark_log(disk& storage, const std::string& log_path, file& log,
                      const sqlite_shared::log_end& end) {
  const auto head = log.pread(0, sqlite_log_head_bytes);
  if (!head) return head.error();
  if (head->size() < sqlite_log_head_bytes) return {};
  auto mark = head->substr(log_salt_at);
  if (!mark.starts_with(end.salt)) return {};  // The log has started over meanwhile.
  append_number(mark, end.frames);
  append_number(mark, crc32c(mark));
  const auto database = log_path.substr(0, log_path.rfind('-'));
  const auto done = write_log_mark(storage, database + "-synced", mark);
  return !done && done.error() == ec::disk_full ? result<void>() : done;
}

result<void> check_log_mark(disk& storage, const std::string& path, std::uint32_t recovered) {
  const auto mark = start_of_file(storage, path + "-synced", mark_bytes);
  if (!mark) return mark.error();
  if (mark->size() < mark_bytes ||
      sqlite_number(*mark, mark_crc_at) != crc32c(mark->substr(0, mark_crc_at)) ||
      sqlite_number(*mark, mark_frames_at) <= recovered)
    return {};
  const auto head = start_of_file(storage, path + "-wal", sqlite_log_head_bytes);
  if (!head) return head.error();
  if (head->size() < sqlite_log_head_bytes) return {};
  // Either half identifies the log, because the damage may be in the other one.
  for (const auto half : {std::size_t{0}, log_salt_bytes})
    if (head->compare(log_salt_at + half, log_salt_bytes, *mark, half, log_salt_bytes) == 0)
      return ec::damaged;
  return {};
}

}  // namespace dunlin
