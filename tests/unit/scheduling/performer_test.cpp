#include "runtime/performer.hpp"

#include <gtest/gtest.h>

#include <string>

namespace {

using letters = dunlin::performer<std::variant<char>>;

TEST(Performer, WhatAnEffectLeadsToWaitsForThoseDecidedBeforeIt) {
  letters effects;
  std::string done;
  const auto perform = [&](char one) {
    if (one == 'a') effects.run({'c', 'd'});
    if (one == 'b') effects.run({'e'});
    if (one == 'c') effects.run({'f'});
    done += one;
  };
  effects.start(perform, [&] { done += '.'; });
  effects.run({'a', 'b'});
  effects.run({'g'});
  EXPECT_EQ(done, "abcdef.g.");
}

TEST(Performer, ATurnWithoutEffectsStillEnds) {
  letters effects;
  int ends = 0;
  effects.start([](char) {}, [&] { ++ends; });
  effects.run({});
  EXPECT_EQ(ends, 1);
}

}  // namespace
