#include "runtime/oidc/key_source.hpp"

#include "runtime/oidc/token.hpp"
#include "runtime/text.hpp"

#include <curl/curl.h>
#include <boost/json.hpp>

namespace dunlin::oidc {

namespace {

constexpr std::size_t document_bytes_max = 256U << 10U, keys_max = 100;
constexpr long fetch_seconds_max = 3;

boost::json::object parse_document(std::string_view text, const std::string& source) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  boost::json::error_code ignored;
  const auto read = boost::json::parse(text, ignored);
  if (!read.is_object())
    throw std::runtime_error(source + " is not a JSON object in UTF-8 of at most 256 KiB");
  return read.get_object();
}

std::size_t append_body(const char* bytes, std::size_t, std::size_t count, std::string* body) {
  return body->append(bytes, count).size() <= document_bytes_max ? count : 0;
}

/// Follows no redirect. Plain HTTP is only for an issuer on loopback, at its own address.
boost::json::object fetch_document(const topology::oidc_provider& provider,
                                   const std::string& url) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(curl_easy_init(),
                                                                   curl_easy_cleanup);
  const auto set = [&](CURLoption option, auto value) {
    curl_easy_setopt(handle.get(), option, value);  // NOLINT(cppcoreguidelines-pro-type-vararg)
  };
  const auto origin = provider.issuer.substr(0, provider.issuer.find('/', sizeof("http://")));
  const auto is_plain = origin.starts_with("http://") && url.starts_with(origin + "/");
  std::string body;
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_PROTOCOLS_STR, is_plain ? "http" : "https");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_FAILONERROR, 1L);
  set(CURLOPT_TIMEOUT, fetch_seconds_max);
  set(CURLOPT_WRITEFUNCTION, append_body);
  set(CURLOPT_WRITEDATA, &body);
  if (is_plain) set(CURLOPT_NOPROXY, "*");
  if (!provider.ca_file.empty()) {
    set(CURLOPT_CAINFO, provider.ca_file.c_str());
    set(CURLOPT_CAPATH, nullptr);
  }
  if (const auto outcome = curl_easy_perform(handle.get()); outcome != CURLE_OK)
    throw std::runtime_error(url + ": " + curl_easy_strerror(outcome));
  return parse_document(body, url);
}

boost::json::object discover_keys(const topology::oidc_provider& provider) {
  const auto url = provider.issuer + (provider.issuer.ends_with('/') ? "" : "/") +
                   ".well-known/openid-configuration";
  const boost::json::value described = fetch_document(provider, url);
  if (text_in(described, "issuer") != provider.issuer)
    throw std::runtime_error(url + " names another issuer");
  return fetch_document(provider, text_in(described, "jwks_uri"));
}

boost::json::object read_key_file(const std::string& path) {
  const auto text = plain_text::read_file(path, document_bytes_max);
  if (!text) throw std::runtime_error(path + " cannot be read, or is larger than 256 KiB");
  return parse_document(*text, path);
}

}  // namespace

boost::json::array load_keys(const topology::oidc_provider& provider) {
  auto set =
      provider.jwks_file.empty() ? discover_keys(provider) : read_key_file(provider.jwks_file);
  const auto* keys = set["keys"].if_array();
  if (!keys || keys->size() > keys_max)
    throw std::runtime_error("the key set has no list of at most 100 keys");
  return *keys;
}

}  // namespace dunlin::oidc
