#include "runtime/s3_client/web.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/s3_client/signature.hpp"

#include <curl/curl.h>
#include <fmt/format.h>
#include <pugixml.hpp>

#include <algorithm>
#include <utility>

namespace dunlin::s3_client {

namespace {

constexpr long connect_seconds_max = 10, silent_seconds_max = 60, transfer_buffer_bytes = 262'144;

template <class Value>
void set(CURL* handle, CURLoption option, Value value) {
  curl_easy_setopt(handle, option, value);  // NOLINT(cppcoreguidelines-pro-type-vararg)
}

struct download {
  CURL* handle;
  std::string& body;
  std::size_t bytes_max;
};

std::size_t collect(char* bytes, std::size_t /*one*/, std::size_t size, download* into) {
  if (into->body.empty()) {
    curl_off_t length = 0;
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-vararg)
    curl_easy_getinfo(into->handle, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    if (length > 0) into->body.reserve(std::min<std::size_t>(length, into->bytes_max));
  }
  return into->body.append(bytes, size).size() <= into->bytes_max ? size : 0;
}

int check_cancelled(std::atomic<bool>* flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *flag ? 1 : 0;
}

using header_list = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

bool has_user_metadata(const web_call& call) {
  return std::ranges::any_of(
      call.headers, [](const std::string& line) { return line.starts_with("x-amz-meta-"); });
}

header_list headers_of(const web_call& call) {
  auto lines = call.headers;
  if (call.signed_by != nullptr && call.signed_by->service == "s3")
    lines.push_back("x-amz-content-sha256: " + (call.by_md5
                                                    ? "UNSIGNED-PAYLOAD"
                                                    : crypto::hex(crypto::sha256::of(call.body))));
  if (call.by_md5) lines.push_back("Content-MD5: " + crypto::base64(crypto::md5::of(call.body)));
  if (call.signed_by != nullptr && has_user_metadata(call))
    add_signature(call, std::time(nullptr), lines);
  curl_slist* all = nullptr;
  for (const auto& line : lines)
    all = curl_slist_append(all, line.c_str());
  return {all, curl_slist_free_all};
}

void set_call(CURL* handle, const web_call& call) {
  set(handle, CURLOPT_URL, call.url.c_str());
  set(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  set(handle, CURLOPT_CUSTOMREQUEST, call.method.c_str());
  set(handle, CURLOPT_NOSIGNAL, 1L);
  set(handle, CURLOPT_PATH_AS_IS, 1L);  // "a/../b" is a key of its own
  set(handle, CURLOPT_CONNECTTIMEOUT, connect_seconds_max);
  if (call.method == "HEAD") set(handle, CURLOPT_NOBODY, 1L);
  set(handle, CURLOPT_LOW_SPEED_LIMIT, call.may_be_silent ? 0L : 1L);
  // libcurl silently repeats a call whose reused connection ends, which would hide its outcome.
  if (call.may_be_silent) set(handle, CURLOPT_FRESH_CONNECT, 1L);
  set(handle, CURLOPT_TCP_KEEPALIVE, 1L);
  set(handle, CURLOPT_LOW_SPEED_TIME, silent_seconds_max);
  set(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(call.timeout.count()));
  set(handle, CURLOPT_BUFFERSIZE, transfer_buffer_bytes);
  set(handle, CURLOPT_UPLOAD_BUFFERSIZE, transfer_buffer_bytes);
  // A page is sent at once, without a round trip for "100 Continue".
  if (call.by_md5) set(handle, CURLOPT_EXPECT_100_TIMEOUT_MS, 0L);
  if (std::string pem(call.ca_pem); !pem.empty()) {
    curl_blob authorities{pem.data(), pem.size(), CURL_BLOB_COPY};
    set(handle, CURLOPT_CAINFO_BLOB, &authorities);
    set(handle, CURLOPT_CAINFO, nullptr);
    set(handle, CURLOPT_CAPATH, nullptr);
    if (call.accepts_any_name) set(handle, CURLOPT_SSL_VERIFYHOST, 0L);
  }
  if (call.method == "PUT" || call.method == "POST") {
    set(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call.body.size()));
    set(handle, CURLOPT_POSTFIELDS, call.body.empty() ? "" : call.body.data());
  }
  if (const auto* by = call.signed_by; by != nullptr && !has_user_metadata(call)) {
    set(handle, CURLOPT_AWS_SIGV4, fmt::format("aws:amz:{}:{}", by->region, by->service).c_str());
    set(handle, CURLOPT_USERNAME, by->access_key.c_str());
    set(handle, CURLOPT_PASSWORD, by->secret_key.c_str());
  }
}

}  // namespace

web::web(options given) : options_{std::move(given)} { curl_global_init(CURL_GLOBAL_DEFAULT); }

web::handle web::borrow() {
  const std::scoped_lock held{guard_};
  if (idle_.empty()) return {curl_easy_init(), curl_easy_cleanup};
  auto one = std::move(idle_.back());
  idle_.pop_back();
  curl_easy_reset(one.get());
  return one;
}

web_answer web::send(const web_call& call) {
  auto own = borrow();
  web_answer answer;
  const auto headers = headers_of(call);
  set_call(own.get(), call);
  set(own.get(), CURLOPT_HTTPHEADER, headers.get());
  const header_list address{
      call.connect_to.empty() ? nullptr : curl_slist_append(nullptr, call.connect_to.c_str()),
      curl_slist_free_all};
  set(own.get(), CURLOPT_CONNECT_TO, address.get());
  set(own.get(), CURLOPT_WRITEFUNCTION, collect);
  download into{own.get(), answer.body, call.answer_bytes_max};
  set(own.get(), CURLOPT_WRITEDATA, &into);
  set(own.get(), CURLOPT_XFERINFOFUNCTION, check_cancelled);
  set(own.get(), CURLOPT_XFERINFODATA, &cancelled_);
  set(own.get(), CURLOPT_NOPROGRESS, 0L);
  if (options_.direct) set(own.get(), CURLOPT_NOPROXY, "*");
  if (!options_.ca_file.empty()) set(own.get(), CURLOPT_CAINFO, options_.ca_file.c_str());
  if (const auto outcome = curl_easy_perform(own.get()); outcome != CURLE_OK)
    return {0, curl_easy_strerror(outcome)};
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-vararg)
  curl_easy_getinfo(own.get(), CURLINFO_RESPONSE_CODE, &answer.status);
  if (curl_header* etag = nullptr;
      curl_easy_header(own.get(), "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK)
    answer.etag = etag->value;
  if (call.method == "GET" || call.method == "HEAD")
    for (curl_header* one = nullptr;
         (one = curl_easy_nextheader(own.get(), CURLH_HEADER, -1, one)) != nullptr;)
      answer.headers.emplace_back(one->name, one->value);
  const std::scoped_lock held{guard_};
  idle_.push_back(std::move(own));
  return answer;
}

std::string url_encoded(const std::string& text) {
  const std::unique_ptr<char, decltype(&curl_free)> made{
      curl_easy_escape(nullptr, text.c_str(), static_cast<int>(text.size())), curl_free};
  return made.get();
}

std::string refusal_in(const web_answer& answer) {
  if (answer.status == 0) return answer.body;
  pugi::xml_document said;
  said.load_buffer(answer.body.data(), answer.body.size());
  const auto error = said.select_node("//Error").node();
  if (error.empty()) return fmt::format("HTTP {}", answer.status);
  return fmt::format("HTTP {} {}: {}", answer.status, error.child_value("Code"),
                     error.child_value("Message"));
}

}  // namespace dunlin::s3_client
