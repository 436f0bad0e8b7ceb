/// HTTP for the proxy's own client: one call at a time, on connections that are kept.
#pragma once

#include <boost/json.hpp>

#include <cstdio>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace dunlin::commands {

/// Empty if it is not set.
std::string environment(const char* name);

struct light_call {
  std::string method = "GET";
  std::string target;
  std::vector<std::string> headers{};  ///< "Name: value"
  std::string_view body{};
  std::FILE* from = nullptr;  ///< in place of `body`: so many bytes of it
  std::uint64_t from_bytes = 0;
  std::function<bool(std::string_view)> sink{};  ///< takes a good answer; false: it cannot
};

struct light_answer {
  int status = 0;  ///< 0: none came, and `body` says why
  std::string body;
  std::string crc;  ///< x-dunlin-crc32c
};

/// An answer of the proxy that is not 200.
struct proxy_refusal : std::runtime_error {
  proxy_refusal(int code, const std::string& why) : std::runtime_error{why}, status{code} {}
  int status;
};

class light_transfers {
public:
  /// `proxies`: paths of sockets and URLs, with commas between.
  explicit light_transfers(const std::string& proxies);

  /// Of the first proxy that is there. Throws proxy_refusal, or std::runtime_error if none answers.
  std::string ask_proxy(const light_call& call);
  boost::json::object ask_proxy_for_json(const light_call& call);
  light_answer ask_node(const std::string& url, const light_call& call);

  std::string escaped(std::string_view text) const;

private:
  light_answer perform(const std::string& url, const std::string& socket, const light_call& call,
                       bool& reached);

  std::unique_ptr<void, void (*)(void*)> handle_;
  std::vector<std::string> proxies_;
};

}  // namespace dunlin::commands
