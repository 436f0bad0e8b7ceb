/// ROLE HANDLES: the typed actors that a node's roles offer to others, by name.
#pragma once

#include <any>
#include <map>
#include <string>

namespace dunlin::assembly {

class role_handles {
public:
  void add(const std::string& name, std::any handle) { all_[name] = std::move(handle); }

  /// Returns null if the node does not run the role. Throws if it offers another type.
  template <class Handle>
  Handle find(std::string_view name) const {
    const auto found = all_.find(name);
    return found == all_.end() ? Handle() : std::any_cast<Handle>(found->second);
  }

private:
  std::map<std::string, std::any, std::less<>> all_;
};

}  // namespace dunlin::assembly
