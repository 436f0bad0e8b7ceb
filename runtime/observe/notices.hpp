/// NOTICES: what is not as it should be on a node just now, for its status. Each part posts under a
/// name of its own, and withdraws what is over. One a node; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace dunlin {

class notices {
public:
  enum class weight : std::uint8_t {
    warning,  ///< somebody should know
    trouble,  ///< the cluster is not as it was promised to be: its status is not ok
  };

  /// Takes the place of what was posted under that name.
  void post(const std::string& about, weight how, std::string text);
  void withdraw(const std::string& about);

  /// In the order of their names.
  std::vector<std::string> all(weight how) const;

  struct named_text {
    std::string about, text;
  };
  /// Returns the same texts, each with the first name under which it was posted.
  std::vector<named_text> named(weight how) const;

private:
  struct notice {
    weight how;
    std::string text;
  };
  mutable std::mutex guard_;
  std::map<std::string, notice> posted_;
};

}  // namespace dunlin
