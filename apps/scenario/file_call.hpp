/// FILE CALL: one request to a mounted bucket, through NFS or S3, with its answer.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::scenario {

struct file_call {
  enum class verb : std::uint8_t {
    // These only read.
    mount,
    look_up,
    stat,
    list,
    read,
    get,  ///< of S3; it finds the MD5 of the file
    // These change contents.
    write,
    truncate,  ///< to `length`
    punch,     ///< a hole
    // These change names.
    make_directory,
    create,
    open_or_create,
    link,  ///< gives the file `handle` a new name
    rename,
    remove,
    put,    ///< of S3
    erase,  ///< of S3
  };
  enum class outcome : std::uint8_t {
    unknown,  ///< a change may take effect at any later time
    done,
    absent,     ///< the name does not exist
    exists,     ///< the new name is taken
    no_effect,  ///< refused for a reason that says nothing of the tree
  };

  verb does{};
  /// A file's handle, or a directory's handle and a name in it. For S3, the name is a key.
  std::string handle{}, name{};
  std::string to_handle{}, to_name{};
  std::uint64_t offset = 0, length = 0;
  std::string_view bytes{};  ///< that it writes; the history owns them
  /// A conditional put names the MD5 that the file must have, or nothing if it must be absent.
  std::optional<std::optional<std::string>> expects{};
  bool is_listed = false;  ///< this `get` is part of a listing, which shows no MD5

  outcome how = outcome::unknown;
  std::string found{};               ///< a handle, or the MD5 of what was read
  std::uint64_t size = 0;            ///< that `stat` has found
  std::vector<std::string> names{};  ///< that `list` has found, in order

  std::string words{}, heard = "no answer";  ///< for people
  std::chrono::nanoseconds called{}, answered{};

  bool changes() const { return does >= verb::write; }
  bool changes_names() const { return does >= verb::make_directory; }
  bool is_of_s3() const { return does == verb::get || does >= verb::put; }
};

/// Splits a key at its slashes. A key that ends with one has an empty last name.
inline std::vector<std::string_view> names_in_key(std::string_view key) {
  std::vector<std::string_view> all;
  for (auto slash = key.find('/'); slash != key.npos; slash = key.find('/')) {
    all.push_back(key.substr(0, slash));
    key.remove_prefix(slash + 1);
  }
  all.push_back(key);
  return all;
}

}  // namespace dunlin::scenario
