#include "runtime/observe/log.hpp"

#include "runtime/observe/log_tail.hpp"
#include "runtime/text.hpp"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>
#include <deque>
#include <mutex>

namespace dunlin::log {

namespace {

std::atomic<level> lowest_level{level::info};
std::mutex guard;  // of what follows
std::string node_name;
std::function<void(level, const std::string&)> other_sink;
std::deque<std::string> last_lines;
std::size_t last_bytes = 0;

spdlog::logger& stderr_logger() {
  static auto logger = [] {
    auto made = std::make_shared<spdlog::logger>("dunlin",
                                                 std::make_shared<spdlog::sinks::stderr_sink_mt>());
    made->set_pattern("%v");
    made->set_level(spdlog::level::trace);
    made->flush_on(spdlog::level::trace);
    return made;
  }();
  return *logger;
}

void append_escaped(std::string& out, std::string_view text) {
  static constexpr char hex[] = "0123456789abcdef";
  for (const unsigned char c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += static_cast<char>(c);
    } else if (c < 0x20 || c >= 0x7f) {  // names may hold any byte; a line stays one line of ASCII
      out += "\\u00";
      out += hex[c >> 4];
      out += hex[c & 15];
    } else {
      out += static_cast<char>(c);
    }
  }
}

std::string now_text() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return plain_text::iso_time(std::chrono::floor<std::chrono::milliseconds>(now).count());
}

}  // namespace

void write(level severity, std::string_view event, fields values) {
  if (severity < lowest_level.load(std::memory_order_relaxed)) return;
  static constexpr std::string_view names[] = {"debug", "info", "warn", "error"};
  auto line =
      fmt::format(R"({{"time":"{}","level":"{}")", now_text(), names[static_cast<int>(severity)]);
  const auto lock = std::scoped_lock{guard};
  if (!node_name.empty() && !std::ranges::contains(values, "node", &field::first)) {
    line += R"(,"node":")";
    append_escaped(line, node_name);
    line += '"';
  }
  line += R"(,"event":")";
  append_escaped(line, event);
  line += '"';
  for (const auto& [name, content] : values) {
    line += ",\"";
    append_escaped(line, name);
    line += "\":";
    if (content.quoted) line += '"';
    append_escaped(line, content.text);
    if (content.quoted) line += '"';
  }
  line += '}';
  if (other_sink) return other_sink(severity, line);
  stderr_logger().log(spdlog::level::info, line);
  last_bytes += last_lines.emplace_back(std::move(line)).size();
  for (; last_bytes > tail_bytes_max; last_lines.pop_front())
    last_bytes -= last_lines.front().size();
}

void write_objects(std::string_view event, std::string_view objects) {
  if (level::info < lowest_level.load(std::memory_order_relaxed)) return;
  const auto members = fmt::format(R"(,"level":"info","event":"{}")", event);
  std::string lines;
  for (std::size_t end = 0; (end = objects.find('\n')) != std::string_view::npos;
       objects.remove_prefix(end + 1)) {
    const auto after_time = std::min(objects.find(','), end);
    lines.append(objects, 0, after_time)
        .append(members)
        .append(objects, after_time, end + 1 - after_time);
  }
  if (lines.empty()) return;
  if (const auto lock = std::scoped_lock{guard}; other_sink) {
    for (std::size_t at = 0, end = 0; at < lines.size(); at = end + 1) {
      end = lines.find('\n', at);
      other_sink(level::info, lines.substr(at, end - at));
    }
    return;
  }
  lines.pop_back();
  stderr_logger().log(spdlog::level::info, lines);
}

std::vector<std::string> tail() {
  const auto lock = std::scoped_lock{guard};
  return {last_lines.begin(), last_lines.end()};
}

void set_level(level lowest) { lowest_level = lowest; }

void set_node(std::string name) {
  const auto lock = std::scoped_lock{guard};
  node_name = std::move(name);
}

void set_sink(std::function<void(level, const std::string&)> sink) {
  const auto lock = std::scoped_lock{guard};
  other_sink = std::move(sink);
}

}  // namespace dunlin::log
