/// FILE WORD: makes FILE optional in every command that has it (docs/command-line.md).
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace dunlin::commands {

/// Returns the command and all commands below it.
std::vector<CLI::App*> commands_in(CLI::App& command);

/// The help shows every FILE as optional after this call.
void show_file_as_optional(CLI::App& app);

/// Parses the words, which lack the program's name. If they leave FILE out, it inserts the default
/// cluster's file first. Throws CLI::ParseError.
void parse_with_default_file(CLI::App& app, std::vector<std::string> words);

/// Says whether `first` is the command's FILE, if it is the first of `count` arguments.
bool is_file_word(const CLI::App& command, const std::string& first, std::size_t count);

}  // namespace dunlin::commands
