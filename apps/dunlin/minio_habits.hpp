/// MINIO'S HABITS: what `dunlin serve` makes of MinIO's variables and patterns of disks
/// (docs/serve.md). The functions throw wrong_setting.
#pragma once

#include "apps/dunlin/serve_settings.hpp"

#include <map>

namespace dunlin::commands {

struct minio_reading {
  std::vector<topology::assignment> keys;
  std::string address, console_address;
  bool has_console = true;
  std::vector<std::string> buckets;
  std::map<std::string, std::string> ignored;  ///< the reason for each variable
};

/// `variables` are NAME=VALUE. The root keys are read elsewhere.
minio_reading read_minio_variables(const std::vector<std::string>& variables, std::size_t disks);

/// Expands patterns such as /mnt/disk{1...4}. One in FOLDER names disks too, and FOLDER then
/// becomes a folder of the user's. The paths are absolute afterwards.
void resolve_paths(serve_words& given);

}  // namespace dunlin::commands
