/// STORE LAYER: a store over another, which does more where rows are written and passes all else
/// on. Internal to the machine.
#pragma once

#include "runtime/storage/kv_store.hpp"

namespace dunlin::machine {

class store_layer : public kv_store {
public:
  explicit store_layer(kv_store& rows) : rows_{rows} {}

  std::optional<std::string> get(table where, std::string_view key) override {
    return rows_.get(where, key);
  }
  void scan(table where, std::string_view from, const visitor& visit) override {
    rows_.scan(where, from, visit);
  }
  void scan_prefix(table where, std::string_view prefix, std::string_view from,
                   const visitor& visit) override {
    rows_.scan_prefix(where, prefix, from, visit);
  }
  void scan_back(table where, std::string_view from, const visitor& visit) override {
    rows_.scan_back(where, from, visit);
  }
  void commit() override { rows_.commit(); }
  void checkpoint() override { rows_.checkpoint(); }

protected:
  kv_store& below() const { return rows_; }

private:
  kv_store& rows_;
};

}  // namespace dunlin::machine
