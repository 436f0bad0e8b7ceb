/// OBSERVED ROWS: the lowest layer of a machine's store, which shows each read and write to an
/// observer. Internal to the machine.
#pragma once

#include "actors/partition/machine/row_observer.hpp"
#include "actors/partition/machine/store_layer.hpp"

namespace dunlin::machine {

class observed_rows final : public store_layer {
public:
  using store_layer::store_layer;

  void observe(row_observer* observer) { observer_ = observer; }

  std::optional<std::string> get(table where, std::string_view key) override;
  void put(table where, std::string_view key, std::string_view value) override;
  void erase(table where, std::string_view key) override;
  void scan(table where, std::string_view from, const visitor& visit) override;
  void scan_back(table where, std::string_view from, const visitor& visit) override;
  void scan_prefix(table where, std::string_view prefix, std::string_view from,
                   const visitor& visit) override;

private:
  bool reports_reads() const { return observer_ != nullptr && observer_->wants_reads(); }
  /// `run` scans the rows with the prefix, and gives them to its argument.
  void report_scan(table where, std::string_view prefix, std::string_view from,
                   const visitor& visit, const std::function<void(const visitor&)>& run);

  row_observer* observer_ = nullptr;
};

}  // namespace dunlin::machine
