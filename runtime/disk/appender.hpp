/// APPENDER: writes batches of whole blocks to a file, for the log and the extents
/// (docs/decisions/0025). A batch is gathered in huge pages of the calling thread, so that a direct
/// write hands the disk few and long pieces.
#pragma once

#include "runtime/disk/disk.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace dunlin {

class appender {
public:
  static constexpr std::size_t block_bytes = disk::direct_block_bytes;
  /// A larger batch takes several writes.
  static constexpr std::size_t write_bytes_max = 8U << 20U;
  /// A single piece of whole, aligned blocks is written from where it is, up to this size.
  static constexpr std::size_t ungathered_bytes_max = 64U << 10U;

  enum class path : std::uint8_t { buffered, direct };

  /// `buffered` is the same file, must outlive this, and is the one to sync. No write goes beyond
  /// `size_max`.
  appender(disk& storage, const std::string& name, file& buffered,
           std::uint64_t size_max = UINT64_MAX);

  /// Writes the pieces one after another from the start of a block, and fills the last block with
  /// zeros. After an error, any part of them may have been written.
  result<void> write(std::uint64_t offset, std::span<const std::string_view> pieces, path wanted);

  /// False: the file system has refused direct writes, so all are buffered.
  bool can_write_directly() const { return direct_ != nullptr; }

private:
  result<void> write_blocks(std::uint64_t offset, std::string_view blocks, path wanted);

  file& buffered_;
  std::unique_ptr<file> direct_;
  std::uint64_t size_max_;
};

}  // namespace dunlin
