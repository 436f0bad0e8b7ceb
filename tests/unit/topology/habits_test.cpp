// What editors and people do to a topology file by habit.
#include "runtime/topology/doubts.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace dunlin;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

static const std::string small = R"([cluster]
name = "small"
[metadata]
replicas = 1
[objects]
replicas = 1
write_quorum = 1
[[node]]
name = "n1"
roles = ["storage", "database", "access"]
s3 = "127.0.0.1:4"
control = "127.0.0.1:1"
bulk = "127.0.0.1:2"
admin = "127.0.0.1:3"
rack = "Zürich 1"
)";

static std::string as_utf16(const std::string& text, bool little) {
  std::string made = little ? "\xff\xfe" : "\xfe\xff";
  const auto add = [&](int unit) {
    const auto low = static_cast<char>(unit & 0xff), high = static_cast<char>(unit >> 8);
    made.push_back(little ? low : high);
    made.push_back(little ? high : low);
  };
  for (std::size_t i = 0; i < text.size(); ++i)
    if (text.compare(i, 2, "ü") == 0)
      add(0xfc), ++i;
    else
      add(text[i]);
  return made;
}

TEST(Habits, AFileSavedAsUtf16IsTheSameFile) {
  for (const auto little : {true, false}) {
    const auto outcome = topology::read_text(as_utf16(small, little), "/etc/dunlin/t.toml");
    for (const auto& mistake : outcome.mistakes)
      ADD_FAILURE() << mistake.render();
    ASSERT_TRUE(outcome.read);
    EXPECT_EQ(outcome.read->nodes[0].rack, "Zürich 1");
  }
}

TEST(Habits, Utf16ThatBreaksOffIsNamed) {
  auto text = as_utf16(small, true);
  text.pop_back();
  const auto outcome = topology::read_text(text, "t.toml");
  ASSERT_EQ(outcome.mistakes.size(), 1u);
  EXPECT_EQ(outcome.mistakes[0].render(),
            "t.toml: the file is UTF-16, but truncated; save it as UTF-8");
}

TEST(Habits, RacksThatDifferInCaseOrBlanksOnlyAreDoubtful) {
  topology::cluster of;
  for (const auto* rack : {"rack-1", "Rack 1", "rack-2", "rack-1"}) {
    auto& node = of.nodes.emplace_back();
    node.name = "n" + std::to_string(of.nodes.size());
    node.rack = rack;
  }
  EXPECT_THAT(topology::doubts(of),
              ElementsAre("the racks 'rack-1' of n1 and 'Rack 1' of n2 count as two; if they are "
                          "one, write them alike"));
  of.nodes[1].rack = "rack-1";
  EXPECT_THAT(topology::doubts(of), IsEmpty());
}
