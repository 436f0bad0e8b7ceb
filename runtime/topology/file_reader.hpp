/// What the reader of a section works with.
#pragma once

#include "runtime/topology/sections.hpp"
#include "runtime/topology/table_reader.hpp"

namespace dunlin::topology {

struct file_reader {
  table_reader root;
  draft& into;
  report& mistakes;
  std::string folder;  ///< of the file; relative paths begin here

  settings& options() const { return into.value.options; }

  /// Returns a reader for `[name]`, which may be absent.
  table_reader section(const std::string& name) {
    const auto* value = root.take(name, toml::node_type::table, fmt::format("[{}]", name));
    return {value ? value->as_table() : nullptr, name + ".", mistakes};
  }

  /// Records where a key stands, or that it was refused, for the rules that involve it.
  void note(const table_reader& from, const std::string& section, const std::string& key,
            bool read) const {
    if (read)
      into.places[section + "." + key] = from.where(key);
    else if (from.has(key))
      into.refused.insert(section + "." + key);
  }
};

}  // namespace dunlin::topology
