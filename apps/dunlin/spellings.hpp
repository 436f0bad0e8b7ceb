/// SPELLINGS: lets the arguments of all commands take paths, times and fractions as the topology
/// file does. An argument's name or help says which kind it is.
#pragma once

namespace CLI {
class App;
}

namespace dunlin::commands {

void accept_common_spellings(CLI::App& app);

}  // namespace dunlin::commands
