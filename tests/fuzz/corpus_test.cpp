// Every fuzz target on its kept corpus, and on seeded changes of it. DUNLIN_SEED chooses others.
#include "tests/fuzz/targets.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <random>

namespace dunlin::fuzz {

namespace {

constexpr int mutations = 5'000;

/// An input a line, with percent escapes; a line that begins with '#' is a comment.
std::vector<std::string> corpus_of(const target& which) {
  std::ifstream file(DUNLIN_SOURCE_DIR "/tests/fuzz/corpus/" + std::string(which.name) + ".txt");
  std::vector<std::string> all;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    auto& input = all.emplace_back();
    for (std::size_t at = 0; at < line.size(); at += line[at] == '%' ? 3 : 1)
      input += line[at] == '%' ? static_cast<char>(std::stoi(line.substr(at + 1, 2), nullptr, 16))
                               : line[at];
  }
  return all;
}

void mutate(std::string& text, const std::string& other, std::mt19937_64& random) {
  constexpr std::string_view marks = "<>/&;\"=-%${}*,:\r\n";
  const auto below = [&](std::size_t bound) { return random() % std::max<std::size_t>(bound, 1); };
  const auto at = below(text.size());
  switch (text.empty() ? 4 : below(5)) {
    case 0: text[at] = static_cast<char>(random()); break;
    case 1: text.erase(at, 1 + below(12)); break;
    case 2: {
      const auto from = below(other.size());
      text.insert(at, other.substr(from, below(40)));
      break;
    }
    case 3: text.insert(at, below(20), '9'); break;
    default: text.insert(at, 1, marks[below(marks.size())]);
  }
}

class Fuzz : public testing::TestWithParam<target> {};

}  // namespace

void PrintTo(const target& which, std::ostream* to) { *to << which.name; }

TEST_P(Fuzz, CorpusAndSeededChanges) {
  const char* wished = std::getenv("DUNLIN_SEED");
  const std::uint64_t seed = wished != nullptr ? std::stoull(wished) : 4711;
  std::cout << "DUNLIN_SEED=" << seed << std::endl;
  std::vector<std::string> good;
  for (const auto& input : corpus_of(GetParam()))
    if (GetParam().run(input)) good.push_back(input);
  ASSERT_GE(good.size(), 3u);
  std::mt19937_64 random{seed};
  int taken = 0;
  for (int round = 0; round < mutations; ++round) {
    auto input = good[random() % good.size()];
    for (auto changes = 1 + random() % 3; changes > 0; --changes)
      mutate(input, good[random() % good.size()], random);
    taken += GetParam().run(input) ? 1 : 0;
  }
  EXPECT_GT(taken, mutations / 200) << "changes hardly get past the first refusal";
}

INSTANTIATE_TEST_SUITE_P(Parsers, Fuzz, testing::ValuesIn(targets().begin(), targets().end()));

}  // namespace dunlin::fuzz
