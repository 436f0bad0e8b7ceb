#include "apps/dunlin/light_transfers.hpp"

#include <curl/curl.h>
#include <fmt/format.h>

#include <cstdlib>
#include <sstream>
#include <stdexcept>

namespace dunlin::commands {

namespace {

constexpr std::size_t held_answer_bytes_max = 32u << 20;
constexpr long connect_seconds = 3, silent_seconds = 40;

struct reception {
  CURL* handle;
  const light_call& call;
  std::string body{};
};

std::size_t take_bytes(char* bytes, std::size_t, std::size_t size, void* to) {
  auto& into = *static_cast<reception*>(to);
  long status = 0;
  curl_easy_getinfo(into.handle, CURLINFO_RESPONSE_CODE, &status);
  if (into.call.sink && status == 200) return into.call.sink({bytes, size}) ? size : 0;
  into.body.append(bytes, size);
  return into.body.size() <= held_answer_bytes_max ? size : 0;
}

void set_body(CURL* handle, const light_call& call) {
  if (call.from) {
    curl_easy_setopt(handle, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(handle, CURLOPT_READDATA, call.from);
    curl_easy_setopt(handle, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(call.from_bytes));
  } else if (call.method != "GET") {
    curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(call.body.size()));
    curl_easy_setopt(handle, CURLOPT_POSTFIELDS, call.body.empty() ? "" : call.body.data());
  }
  curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, call.method.c_str());
}

/// The proxy's own errors are JSON; those that it passes on as they flow are S3's XML.
std::string sentence_in(const light_answer& answer) {
  boost::system::error_code wrong;
  const auto said = boost::json::parse(answer.body, wrong);
  if (wrong || !said.is_object() || !said.get_object().contains("message"))
    return fmt::format("HTTP {}: {}", answer.status, answer.body.substr(0, 400));
  return fmt::format("{}: {}", said.at("code").as_string().c_str(),
                     said.at("message").as_string().c_str());
}

}  // namespace

std::string environment(const char* name) {
  const auto* value = std::getenv(name);
  return value ? value : "";
}

light_transfers::light_transfers(const std::string& proxies)
    : handle_{curl_easy_init(), curl_easy_cleanup} {
  std::istringstream list{proxies};
  for (std::string one; std::getline(list, one, ',');)
    if (!one.empty()) proxies_.push_back(one);
  if (proxies_.empty())
    throw std::runtime_error("give --proxy or DUNLIN_PROXY: the socket or URL of `dunlin proxy`");
}

std::string light_transfers::escaped(std::string_view text) const {
  if (text.empty()) return {};
  const std::unique_ptr<char, void (*)(void*)> made{
      curl_easy_escape(handle_.get(), text.data(), static_cast<int>(text.size())), curl_free};
  return made.get();
}

light_answer light_transfers::perform(const std::string& url, const std::string& socket,
                                      const light_call& call, bool& reached) {
  auto* handle = handle_.get();
  curl_easy_reset(handle);
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers{curl_slist_append(nullptr, "Expect:"),
                                                             curl_slist_free_all};
  curl_slist_append(headers.get(), "Content-Type:");
  for (const auto& one : call.headers)
    curl_slist_append(headers.get(), one.c_str());
  reception got{handle, call};
  curl_easy_setopt(handle, CURLOPT_URL, (url + call.target).c_str());
  if (!socket.empty()) curl_easy_setopt(handle, CURLOPT_UNIX_SOCKET_PATH, socket.c_str());
  if (const auto ca = environment("AWS_CA_BUNDLE"); !ca.empty())
    curl_easy_setopt(handle, CURLOPT_CAINFO, ca.c_str());
  curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(handle, CURLOPT_PROXY, "");
  curl_easy_setopt(handle, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(handle, CURLOPT_MAXCONNECTS, 64L);
  curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT, connect_seconds);
  curl_easy_setopt(handle, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(handle, CURLOPT_LOW_SPEED_TIME, silent_seconds);
  curl_easy_setopt(handle, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, &take_bytes);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &got);
  set_body(handle, call);
  const auto how = curl_easy_perform(handle);
  long sent = 0, status = 0;
  curl_easy_getinfo(handle, CURLINFO_REQUEST_SIZE, &sent);
  reached = sent > 0;
  if (how != CURLE_OK) return {0, curl_easy_strerror(how)};
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  curl_header* crc = nullptr;
  curl_easy_header(handle, "x-dunlin-crc32c", 0, CURLH_HEADER, -1, &crc);
  return {static_cast<int>(status), std::move(got.body), crc ? crc->value : ""};
}

light_answer light_transfers::ask_node(const std::string& url, const light_call& call) {
  bool reached = false;
  return perform(url, {}, call, reached);
}

std::string light_transfers::ask_proxy(const light_call& call) {
  for (;; proxies_.erase(proxies_.begin())) {
    const auto& proxy = proxies_.front();
    const bool by_url = proxy.starts_with("http://") || proxy.starts_with("https://");
    auto shown = call;
    if (by_url)
      shown.headers.push_back("Authorization: Bearer " + environment("DUNLIN_PROXY_TOKEN"));
    bool reached = false;
    auto answer = perform(by_url ? proxy : "http://proxy", by_url ? "" : proxy, shown, reached);
    if (answer.status == 200) return std::move(answer.body);
    if (answer.status != 0) throw proxy_refusal(answer.status, sentence_in(answer));
    // What flows may be half done.
    if (proxies_.size() == 1 || (reached && (call.from || call.sink)))
      throw std::runtime_error(fmt::format("the proxy {} does not answer: {}", proxy, answer.body));
  }
}

boost::json::object light_transfers::ask_proxy_for_json(const light_call& call) {
  return boost::json::parse(ask_proxy(call)).as_object();
}

}  // namespace dunlin::commands
