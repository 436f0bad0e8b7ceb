#include "runtime/topology/congestion_keys.hpp"

#include "runtime/topology/file_reader.hpp"

namespace dunlin::topology {

void read_congestion_section(file_reader& file) {
  static const std::set<std::string> methods{"auto", "delay", "tokens", "refusal", "off"};
  auto from = file.section("congestion");
  auto& to = file.options().sections.edit<congestion_settings>();
  if (from.text("method", to.method) && !methods.contains(to.method))
    from.refuse("method", fmt::format("'{}' is unknown", to.method),
                "give auto, delay, tokens, refusal or off");
  from.number("threshold", to.threshold, 2, 128);
  from.duration("wait_max", to.wait_max, std::chrono::milliseconds(10),
                std::chrono::milliseconds(1500));
  from.finish();
}

}  // namespace dunlin::topology
