// libFuzzer's way to the target that DUNLIN_FUZZ names; tools/fuzz runs it.
#include "tests/fuzz/targets.hpp"

#include <cstdio>
#include <cstdlib>

static const dunlin::fuzz::target& chosen_target() {
  const char* name = std::getenv("DUNLIN_FUZZ");
  for (const auto& one : dunlin::fuzz::targets())
    if (name != nullptr && one.name == name) return one;
  std::fputs("DUNLIN_FUZZ must name a target, as the files in tests/fuzz/corpus do\n", stderr);
  std::_Exit(2);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const auto& chosen = chosen_target();
  chosen.run({reinterpret_cast<const char*>(data), size});
  return 0;
}
