#include "apps/backup/s3_shelf.hpp"

#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <pugixml.hpp>

#include <atomic>
#include <regex>
#include <stdexcept>
#include <thread>
#include <utility>

namespace dunlin::backup {

namespace {

/// With pauses that double, half a minute in all.
constexpr int s3_attempts = 8;
/// A store returns empty pages while it passes over delete markers.
constexpr int empty_pages_max = 10'000;

bool is_transient(const web_answer& answer) {
  if (answer.status == 400) return refusal_in(answer).starts_with("HTTP 400 RequestTimeout:");
  return answer.status == 0 || answer.status == 408 || answer.status == 429 || answer.status >= 500;
}

std::optional<std::uint64_t> listed_size(const pugi::xml_node& contents) {
  const auto size = contents.child("Size").text();
  return size.empty() ? std::nullopt : std::optional<std::uint64_t>{size.as_ullong()};
}

class s3_shelf final : public shelf {
public:
  explicit s3_shelf(s3_place place) : place_{std::move(place)}, web_{{place_.ca_file}} {
    static const std::regex form{R"((https?://[^/?#@\s]+/[a-z0-9.-]+)((?:/[\w.-]+)*)/?)"};
    std::smatch parts;
    if (!std::regex_match(place_.url, parts, form))
      throw std::runtime_error{
          place_.url +
          " is not https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, with a prefix of "
          "letters, digits, and . _ - /"};
    bucket_ = parts[1];
    if (parts[2].length() > 0) prefix_ = parts.str(2).substr(1) + "/";
  }

  void put(const std::string& name, const std::string& bytes) override {
    const auto answer = send({"PUT",
                              url_of(name),
                              bytes,
                              {"Content-Type: application/octet-stream",
                               "Content-MD5: " + crypto::base64(crypto::md5::of(bytes))}});
    if (answer.status != 200) fail("write", name, answer);
  }

  std::optional<std::string> get(const std::string& name) override {
    auto answer = send({"GET", url_of(name)});
    if (answer.status == 200) return std::move(answer.body);
    if (answer.status != 404 || refusal_in(answer).find("NoSuchKey") == std::string::npos)
      fail("read", name, answer);
    return std::nullopt;
  }

  void remove(const std::string& name) override {
    const auto answer = send({"DELETE", url_of(name)});
    if (answer.status / 100 != 2 && answer.status != 404) fail("remove", name, answer);
  }

  void list(const std::string& folder,
            const std::function<void(const listed_file&)>& visit) override {
    const auto below = prefix_ + folder + "/";
    const auto query = "list-type=2&prefix=" + url_encoded(below);
    auto next = query;
    std::string last;
    for (auto empty_pages = 0; empty_pages++ < empty_pages_max;) {
      const auto answer = send({"GET", bucket_ + "?" + next});
      if (answer.status != 200) fail("list", folder, answer);
      pugi::xml_document said;
      const bool parsed = said.load_buffer(answer.body.data(), answer.body.size());
      const auto page = said.child("ListBucketResult");
      const std::string_view truncated = page.child_value("IsTruncated");
      if (!parsed || (truncated != "true" && truncated != "false")) break;
      for (const auto& one : page.children("Contents"))
        if (const std::string key = one.child_value("Key"); key.starts_with(below)) {
          visit({key.substr(prefix_.size()), listed_size(one)});
          if (key > last) empty_pages = 0;
          last = std::max(last, key);
        }
      if (truncated == "false") return;
      const std::string token = page.child_value("NextContinuationToken");
      const auto before = std::exchange(
          next, token.empty() ? query + "&start-after=" + url_encoded(last)
                              : fmt::format("continuation-token={}&{}", url_encoded(token), query));
      if (next == before) break;
    }
    fail("list all of", folder, {0, "the store's answer is incomplete"});
  }

private:
  std::string url_of(const std::string& name) const { return bucket_ + "/" + prefix_ + name; }

  web_answer send(web_call call) {
    call.signed_by = &place_.keys;
    if (!place_.session_token.empty())
      call.headers.push_back("x-amz-security-token: " + place_.session_token);
    for (auto attempt = 1;; ++attempt) {
      auto answer = web_.send(call);
      if (answer.status != 0) has_answered_ = true;
      // Who has never answered is more likely misspelt than busy.
      if (!is_transient(answer) || attempt >= (has_answered_ ? s3_attempts : 2)) return answer;
      std::this_thread::sleep_for(std::chrono::milliseconds(125L << attempt));
    }
  }

  [[noreturn]] void fail(std::string_view what, const std::string& name,
                         const web_answer& answer) const {
    throw std::runtime_error{
        fmt::format("cannot {} {}: {}", what, url_of(name), refusal_in(answer))};
  }

  s3_place place_;
  web web_;
  std::string bucket_, prefix_;
  std::atomic<bool> has_answered_ = false;
};

}  // namespace

std::unique_ptr<shelf> shelf_in_bucket(s3_place place) {
  return std::make_unique<s3_shelf>(std::move(place));
}

}  // namespace dunlin::backup
