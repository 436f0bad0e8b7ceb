#pragma once

#include "runtime/storage/kv_store.hpp"

#include <map>
#include <string>

namespace dunlin::testkit {

/// All rows of one partition, by table and key.
struct partition_rows {
  std::map<table, std::map<std::string, std::string>> tables;
  const std::map<std::string, std::string>& of(table which) const {
    static const std::map<std::string, std::string> none;
    const auto found = tables.find(which);
    return found == tables.end() ? none : found->second;
  }
};

}  // namespace dunlin::testkit
