#include "apps/dunlin/completion.hpp"

#include "apps/dunlin/commands.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

using namespace dunlin::commands;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

namespace {

struct Completion : ::testing::Test {
  CLI::App app;
  action chosen;
  Completion() {
    add_balance(app, chosen);
    add_coherence(app, chosen);
    add_faults(app, chosen);
    add_node(app, chosen);
    add_foreground_run(*app.get_subcommand("node"), chosen, {});
  }
  std::vector<std::string> after(const std::vector<std::string>& words) const {
    return completions(app, words);
  }
};

}  // namespace

TEST_F(Completion, KnowsCommandsAndOptions) {
  EXPECT_THAT(after({""}), ElementsAre("balance", "coherence", "faults", "node"));
  EXPECT_THAT(after({"c"}), ElementsAre("coherence"));
  EXPECT_THAT(after({"balance", "w"}), ElementsAre("what-if"));
  EXPECT_THAT(after({"node", "s"}), ElementsAre("stop"));
  EXPECT_THAT(after({"balance", "--w"}), ElementsAre("--watch"));
  EXPECT_THAT(after({"balance", "what-if", "--"}), Contains("--recorded"));
}

TEST_F(Completion, LeavesFilesAndValuesToTheShell) {
  EXPECT_THAT(after({"node", ""}), IsEmpty());
  EXPECT_THAT(after({"faults", "--cache-update-loss", ""}), IsEmpty());
  EXPECT_THAT(after({"nonsense", "--", "x"}), IsEmpty());
}

TEST_F(Completion, NamesTheNodesOfTheFile) {
  const auto* file = DUNLIN_SOURCE_DIR "/tools/topologies/laptop.toml";
  EXPECT_THAT(after({"node", file, ""}), ElementsAre("n1", "n2", "n3"));
  EXPECT_THAT(after({"faults", file, "--node", "n2"}), ElementsAre("n2"));
  EXPECT_THAT(after({"node", file, "n1", ""}), IsEmpty());
}
