/// WEB: whole HTTP calls through libcurl, over connections that stay. Thread safe.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::s3_client {

/// Of signature version 4.
struct signer {
  std::string access_key, secret_key, region, service;
};

struct web_call {
  std::string method;
  std::string url;  ///< its query sorted and encoded, as signatures want it
  std::string_view body{};
  std::vector<std::string> headers{};  ///< "name: value"
  const signer* signed_by = nullptr;
  /// The body is checked by a signed Content-MD5, which all stores verify, instead of its SHA-256.
  bool by_md5 = false;
  std::string_view ca_pem{};             ///< replaces the other CAs
  std::chrono::milliseconds timeout{0};  ///< 0: it may take as long as bytes flow
  std::size_t answer_bytes_max = 256U << 20U;
  bool may_be_silent = false;  ///< otherwise it fails after a minute without a byte
  std::string
      connect_to{};  ///< "::HOST:PORT" replaces the URL's address, but not the name to check
  bool accepts_any_name = false;  ///< in a certificate of `ca_pem`
};

struct web_answer {
  long status = 0;  ///< 0: none came, and the body says why
  std::string body;
  std::string etag{};
  std::vector<std::pair<std::string, std::string>> headers{};  ///< only of a GET or HEAD
};

class web {
public:
  struct options {
    std::string ca_file{};  ///< empty: the machine's CAs
    bool direct = false;    ///< whatever the environment says of proxies
  };
  explicit web(options given);

  web_answer send(const web_call& call);
  /// Ends the running calls within a second, and fails all later ones.
  void cancel() { cancelled_ = true; }

private:
  using handle = std::unique_ptr<void, void (*)(void*)>;
  handle borrow();

  options options_;
  std::atomic<bool> cancelled_ = false;
  std::mutex guard_;
  std::vector<handle> idle_;
};

std::string url_encoded(const std::string& text);

/// "HTTP 403 AccessDenied: …", from the XML of S3 or IAM.
std::string refusal_in(const web_answer& answer);

}  // namespace dunlin::s3_client
