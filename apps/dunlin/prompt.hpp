/// PROMPT: lines from a person at a terminal (libedit: history, completion), or from a pipe. It
/// never waits by itself, so that the cluster can be looked after meanwhile. One in a process.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::commands {

class prompt {
public:
  /// From the line up to the cursor to what its last word may become.
  using completer = std::function<std::vector<std::string>(const std::string&)>;

  explicit prompt(completer complete);
  prompt(const prompt&) = delete;
  ~prompt();

  bool at_terminal() const { return terminal_; }

  /// Shows `text` and begins a line.
  void begin(const std::string& text);
  /// Takes what has come, without waiting. True: the line is whole, or there will be no more.
  bool read();
  /// After read() was true; none at the end of the input.
  std::optional<std::string> take();
  /// Forgets what was typed.
  void drop();

  /// Above the line that is being typed.
  void say(const std::string& line) const;

private:
  bool read_pipe();
  void remember(const std::string& line) const;

  const bool terminal_;
  completer complete_;
  std::string history_file_;
  bool typing_ = false, closed_ = false;
  std::optional<std::string> line_;
  std::string piped_;  ///< read, and not yet taken
};

}  // namespace dunlin::commands
