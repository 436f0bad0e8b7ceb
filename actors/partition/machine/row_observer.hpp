/// ROW OBSERVER: hears which rows a machine reads and writes. It must not use the machine.
#pragma once

#include "runtime/storage/kv_store.hpp"

#include <string_view>

namespace dunlin {

class row_observer {
public:
  virtual ~row_observer() = default;

  virtual bool wants_reads() const = 0;
  /// The result of a get or scan depends only on rows whose keys begin with the prefix.
  virtual void on_read(table where, std::string_view prefix) = 0;
  /// A scan has found this row.
  virtual void on_visit(table where, std::string_view key) = 0;
  virtual void on_write(table where, std::string_view key) = 0;
};

}  // namespace dunlin
