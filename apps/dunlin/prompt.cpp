#include "apps/dunlin/prompt.hpp"

#include "apps/dunlin/own_cluster.hpp"

#include <editline/readline.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <clocale>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <stdexcept>
#include <utility>

namespace dunlin::commands {

namespace {

constexpr int history_lines_max = 1000;
constexpr std::size_t piped_line_bytes_max = 1u << 20;

prompt* the_prompt = nullptr;  // libedit's callbacks carry nothing
std::vector<std::string> offered;
char word_breaks[] = " \t\"'`()[]{},;:=<>+.#%^&|~";

/// Readable by its owner alone; empty: there is no place for one.
std::string make_history_file() {
  const std::filesystem::path folder = own_folder();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  const auto path = folder / "shell-history";
  const auto file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return {};
  ::close(file);
  return path;
}

short input_events() {
  pollfd input{STDIN_FILENO, POLLIN, 0};
  return ::poll(&input, 1, 0) > 0 ? input.revents : short{0};
}

}  // namespace

prompt::prompt(completer complete)
    : terminal_{::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0},
      complete_{std::move(complete)} {
  if (!terminal_) return;
  the_prompt = this;
  if (!std::setlocale(LC_CTYPE, "") || MB_CUR_MAX == 1) std::setlocale(LC_CTYPE, "C.UTF-8");
  rl_readline_name = "dunlin";
  rl_catch_signals = 0;
  rl_basic_word_break_characters = rl_completer_word_break_characters = word_breaks;
  rl_attempted_completion_function = [](const char* word, int, int) {
    rl_attempted_completion_over = 1;  // no file names
    rl_completion_append_character = '\0';
    const auto* typed = rl_line_buffer ? rl_line_buffer : "";
    offered = the_prompt->complete_({typed, std::min<std::size_t>(std::strlen(typed), rl_point)});
    return rl_completion_matches(word, [](const char*, int number) {
      return std::cmp_less(number, offered.size()) ? ::strdup(offered[number].c_str()) : nullptr;
    });
  };
  using_history();
  stifle_history(history_lines_max);
  history_file_ = make_history_file();
  if (!history_file_.empty()) read_history(history_file_.c_str());
}

prompt::~prompt() {
  if (typing_) rl_callback_handler_remove();
  if (terminal_) rl_deprep_terminal();
}

void prompt::begin(const std::string& text) {
  if (!terminal_) return;
  typing_ = true;
  rl_callback_handler_install(text.c_str(), [](char* typed) {
    auto& self = *the_prompt;
    rl_callback_handler_remove();
    self.typing_ = false;
    self.closed_ = !typed;
    if (typed) self.line_ = typed;
    std::free(typed);
  });
}

bool prompt::read() {
  if (!terminal_) return read_pipe();
  while (typing_ && !closed_) {
    const auto events = input_events();
    if (events == 0) return false;
    if ((events & (POLLHUP | POLLERR | POLLNVAL)) != 0)
      closed_ = true;
    else
      rl_callback_read_char();
  }
  return true;
}

bool prompt::read_pipe() {
  while (!line_) {
    const auto end = piped_.find('\n');
    if (end != piped_.npos || (closed_ && !piped_.empty())) {
      line_ = piped_.substr(0, end);
      piped_.erase(0, end == piped_.npos ? end : end + 1);
    } else if (closed_) {
      break;
    } else if (piped_.size() > piped_line_bytes_max) {
      piped_.clear();
      closed_ = true;
      line_ = "error('a line has 1 MiB at most', 0)";
    } else if (input_events() == 0) {
      return false;
    } else {
      std::array<char, 4096> some{};
      const auto count = ::read(STDIN_FILENO, some.data(), some.size());
      closed_ = count <= 0;
      if (count > 0) piped_.append(some.data(), static_cast<std::size_t>(count));
    }
  }
  return true;
}

std::optional<std::string> prompt::take() {
  if (terminal_ && line_) remember(*line_);
  return std::exchange(line_, std::nullopt);
}

/// As other shells do, not one that begins with a space.
void prompt::remember(const std::string& line) const {
  if (line.empty() || line.front() == ' ' || ::strcasestr(line.c_str(), "secret")) return;
  add_history(line.c_str());
  if (!history_file_.empty()) write_history(history_file_.c_str());
}

void prompt::drop() {
  if (!std::exchange(typing_, false)) return;
  rl_callback_handler_remove();
  std::cout << std::endl;
}

void prompt::say(const std::string& line) const {
  std::cout << (typing_ ? "\r\033[K" : "") << line << std::endl;
  if (typing_) rl_forced_update_display();
}

}  // namespace dunlin::commands
