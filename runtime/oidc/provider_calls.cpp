#include "runtime/oidc/provider_calls.hpp"

#include "runtime/oidc/networks.hpp"
#include "runtime/oidc/token.hpp"

#include <curl/curl.h>
#include <netdb.h>
#include <boost/json.hpp>

namespace dunlin::oidc {

namespace {

constexpr long fetch_seconds_max = 3, post_seconds_max = 8;

std::size_t append_body(const char* bytes, std::size_t, std::size_t count, std::string* body) {
  return body->append(bytes, count).size() <= document_bytes_max ? count : 0;
}

struct socket_guard {
  const network_limit& networks;
  bool has_refused = false, has_allowed = false;
};

/// It judges the address that is about to be called, so a name cannot change its meaning later.
curl_socket_t open_socket(socket_guard* guard, curlsocktype, curl_sockaddr* to) {
  std::array<char, NI_MAXHOST> host{};
  if (::getnameinfo(&to->addr, to->addrlen, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) !=
          0 ||
      !is_within(*guard->networks, host.data())) {
    guard->has_refused = true;
    return CURL_SOCKET_BAD;
  }
  guard->has_allowed = true;
  return ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

}  // namespace

boost::json::object parse_document(std::string_view text, const std::string& source) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  boost::json::error_code ignored;
  const auto read = boost::json::parse(text, ignored);
  if (!read.is_object())
    throw std::runtime_error(source + " is not a JSON object in UTF-8 of at most 256 KiB");
  return read.get_object();
}

std::string escaped(const std::string& text) {
  const std::unique_ptr<char, decltype(&curl_free)> made(
      curl_easy_escape(nullptr, text.c_str(), static_cast<int>(text.size())), curl_free);
  if (!made) throw std::runtime_error("a text cannot be encoded for a URL");
  return made.get();
}

std::string form_of(const form_fields& fields) {
  std::string form;
  for (const auto& [name, value] : fields)
    form += (form.empty() ? "" : "&") + name + "=" + escaped(value);
  return form;
}

bool is_safe_url(const topology::oidc_provider& provider, const std::string& url) {
  const auto origin = provider.issuer.substr(0, provider.issuer.find('/', sizeof("http://")));
  return url.starts_with("https://") || url.starts_with(origin + "/");
}

boost::json::object fetch_document(const topology::oidc_provider& provider,
                                   const provider_call& call) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(curl_easy_init(),
                                                                   curl_easy_cleanup);
  const auto set = [&](CURLoption option, auto value) {
    curl_easy_setopt(handle.get(), option, value);  // NOLINT(cppcoreguidelines-pro-type-vararg)
  };
  const auto is_plain = call.url.starts_with("http://") && is_safe_url(provider, call.url);
  std::string body;
  set(CURLOPT_URL, call.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, is_plain ? "http" : "https");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_FAILONERROR, call.form.empty() ? 1L : 0L);
  set(CURLOPT_TIMEOUT, call.form.empty() ? fetch_seconds_max : post_seconds_max);
  set(CURLOPT_WRITEFUNCTION, append_body);
  set(CURLOPT_WRITEDATA, &body);
  if (!call.form.empty()) set(CURLOPT_POSTFIELDS, call.form.c_str());
  const auto authorization = "Authorization: " + call.authorization;
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(
      call.authorization.empty() ? nullptr : curl_slist_append(nullptr, authorization.c_str()),
      curl_slist_free_all);
  set(CURLOPT_HTTPHEADER, headers.get());
  // A proxy would resolve the name itself, and so hide the address from the guard.
  if (is_plain || call.networks) set(CURLOPT_NOPROXY, "*");
  socket_guard guard{call.networks};
  if (call.networks) {
    set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
    set(CURLOPT_OPENSOCKETDATA, &guard);
  }
  if (!provider.ca_file.empty()) {
    set(CURLOPT_CAINFO, provider.ca_file.c_str());
    set(CURLOPT_CAPATH, nullptr);
  }
  const auto outcome = curl_easy_perform(handle.get());
  if (outcome == CURLE_OK) return parse_document(body, call.url);
  if (guard.has_refused && !guard.has_allowed)
    throw std::runtime_error(call.url + ": the address is not in sign_in.provider_networks");
  throw std::runtime_error(call.url + ": " + curl_easy_strerror(outcome));
}

boost::json::object discover(const topology::oidc_provider& provider,
                             const network_limit& networks) {
  const auto url = provider.issuer + (provider.issuer.ends_with('/') ? "" : "/") +
                   ".well-known/openid-configuration";
  auto described = fetch_document(provider, {url, networks});
  if (text_in(described, "issuer") != provider.issuer)
    throw std::runtime_error(url + " names another issuer");
  return described;
}

}  // namespace dunlin::oidc
