#include "actors/partition/machine/observed_rows.hpp"

#include <algorithm>

namespace dunlin::machine {

std::optional<std::string> observed_rows::get(table where, std::string_view key) {
  if (reports_reads()) observer_->on_read(where, key);
  return below().get(where, key);
}

void observed_rows::put(table where, std::string_view key, std::string_view value) {
  if (observer_ != nullptr) observer_->on_write(where, key);
  below().put(where, key, value);
}

void observed_rows::erase(table where, std::string_view key) {
  if (observer_ != nullptr) observer_->on_write(where, key);
  below().erase(where, key);
}

void observed_rows::scan(table where, std::string_view from, const visitor& visit) {
  if (!reports_reads()) return below().scan(where, from, visit);
  report_scan(where, {}, from, visit, [&](const visitor& one) { below().scan(where, from, one); });
}

void observed_rows::scan_back(table where, std::string_view from, const visitor& visit) {
  if (!reports_reads()) return below().scan_back(where, from, visit);
  report_scan(where, {}, from, visit,
              [&](const visitor& one) { below().scan_back(where, from, one); });
}

void observed_rows::scan_prefix(table where, std::string_view prefix, std::string_view from,
                                const visitor& visit) {
  if (!reports_reads()) return below().scan_prefix(where, prefix, from, visit);
  report_scan(where, prefix, from, visit,
              [&](const visitor& one) { below().scan_prefix(where, prefix, from, one); });
}

// Every key between two others begins with what those two have in common.
void observed_rows::report_scan(table where, std::string_view prefix, std::string_view from,
                                const visitor& visit,
                                const std::function<void(const visitor&)>& run) {
  // The visitor may change the strings that the arguments refer to.
  std::string covered(prefix);
  const std::string first(from);
  run([&](std::string_view key, std::string_view value) {
    observer_->on_visit(where, key);
    if (visit(key, value)) return true;
    const auto differs = std::mismatch(first.begin(), first.end(), key.begin(), key.end()).first;
    covered.assign(first.begin(), differs);
    return false;
  });
  observer_->on_read(where, covered);
}

}  // namespace dunlin::machine
