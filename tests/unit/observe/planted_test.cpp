#include "runtime/observe/planted.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

using namespace dunlin;

// A build that users run knows no planted bug, whatever its environment says.
#ifndef DUNLIN_PLANTED
static_assert(!planted(bug::none));
static_assert(!planted(bug::old_term_commit_by_counting));
static_assert(!planted<"named_in_a_test">());

TEST(Planted, NoBugIsOnInANormalBuildWhateverTheEnvironmentNames) {
  ::setenv("DUNLIN_BUG", "read_without_checksum", 1);
  for (unsigned number = 0; number < 256; ++number)
    EXPECT_FALSE(planted(static_cast<bug>(number))) << number;
  ::unsetenv("DUNLIN_BUG");
}
#else
// A process reads DUNLIN_BUG once, so each case needs a process of its own.
[[noreturn]] static void print_bugs_that_are_on(const char* name) {
  ::setenv("DUNLIN_BUG", name, 1);
  std::cerr << planted(bug::none) << planted(bug::read_without_checksum)
            << planted(bug::seal_ignored) << planted<"named_in_a_test">()
            << planted<"also_named_in_a_test">();
  std::_Exit(0);
}

TEST(Planted, TheBugThatTheEnvironmentNamesIsOnAndNoOther) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(print_bugs_that_are_on(""), ::testing::ExitedWithCode(0), "00000");
  EXPECT_EXIT(print_bugs_that_are_on("read_without_checksum"), ::testing::ExitedWithCode(0),
              "01000");
  EXPECT_EXIT(print_bugs_that_are_on("named_in_a_test"), ::testing::ExitedWithCode(0), "00010");
  EXPECT_EXIT(print_bugs_that_are_on("misspelt"), ::testing::ExitedWithCode(2),
              "no such planted bug");
}
#endif
