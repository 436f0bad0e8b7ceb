#include "tools/measure/soak/report_json.hpp"

#include <fmt/format.h>

namespace dunlin::soak {

namespace json = boost::json;

/// A checker may quote a binary key, and JSON can hold only UTF-8.
static json::array as_ascii(const std::vector<std::string>& texts) {
  json::array all;
  for (const auto& text : texts) {
    auto& escaped = all.emplace_back("").as_string();
    for (const unsigned char byte : text)
      if (byte < 0x80)
        escaped.push_back(static_cast<char>(byte));
      else
        escaped.append(fmt::format("\\x{:02x}", byte));
  }
  return all;
}

json::object to_json(const testkit::trial_report& report) {
  return {{"seed", report.seed},
          {"history", report.history},
          {"virtual_seconds", report.virtual_seconds},
          {"operations", report.operations},
          {"histories", report.histories},
          {"undecided", report.undecided},
          {"faults", json::value_from(report.faults)},
          {"reached", json::value_from(report.reached)},
          {"knobs", json::value_from(report.knobs)},
          {"failures", as_ascii(report.failures)},
          {"story", as_ascii(report.story)},
          {"trace", as_ascii(report.trace)}};
}

testkit::trial_report report_from(const std::string& text) {
  const auto read = json::parse(text).as_object();
  testkit::trial_report report;
  report.seed = read.at("seed").to_number<std::uint64_t>();
  report.history = read.at("history").to_number<std::uint64_t>();
  report.virtual_seconds = read.at("virtual_seconds").to_number<double>();
  report.operations = read.at("operations").to_number<std::uint64_t>();
  report.histories = read.at("histories").to_number<std::uint64_t>();
  report.undecided = read.at("undecided").to_number<std::uint64_t>();
  using counts = std::map<std::string, std::uint64_t>;
  report.faults = json::value_to<counts>(read.at("faults"));
  report.reached = json::value_to<counts>(read.at("reached"));
  report.knobs = json::value_to<std::map<std::string, std::string>>(read.at("knobs"));
  using texts = std::vector<std::string>;
  report.failures = json::value_to<texts>(read.at("failures"));
  report.story = json::value_to<texts>(read.at("story"));
  report.trace = json::value_to<texts>(read.at("trace"));
  return report;
}

}  // namespace dunlin::soak
