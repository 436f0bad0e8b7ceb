/// SHELF: where the files of an archive lie. Names are paths of letters, digits, dots and slashes.
/// Thread safe. What cannot be done is thrown as a sentence, as everywhere in this folder.
#pragma once

#include "runtime/disk/disk.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace dunlin::backup {

inline constexpr std::size_t shelved_bytes_max = 256U << 20U;

struct listed_file {
  std::string name;
  std::optional<std::uint64_t> size;  ///< A store may omit it.
};

class shelf {
public:
  virtual ~shelf() = default;

  /// Whole or not at all, and durable.
  virtual void put(const std::string& name, const std::string& bytes) = 0;
  virtual std::optional<std::string> get(const std::string& name) = 0;
  /// Also if it is not there.
  virtual void remove(const std::string& name) = 0;
  /// All below the folder, with their whole names.
  virtual void list(const std::string& folder,
                    const std::function<void(const listed_file&)>& visit) = 0;
};

/// `shown` is what people call it.
std::unique_ptr<shelf> shelf_on_disk(std::shared_ptr<disk> storage, std::string shown);

}  // namespace dunlin::backup
