// dunlin-readers METHOD STORAGE_NODES: prints the mean and the longest time of 100 readers of one
// file on slow simulated disks, in milliseconds of virtual time.
#include "tests/trials/files/reader_crowd.hpp"

int main(int argc, char** argv) try {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const auto times = dunlin::testkit::read_as_a_crowd(
      {.method = words.at(0), .storage_nodes = std::stoi(words.at(1))});
  fmt::print("{} {}\n", times.mean.count(), times.longest.count());
} catch (const std::exception& why) {
  fmt::print(stderr, "dunlin-readers METHOD STORAGE_NODES: {}\n", why.what());
  return 1;
}
