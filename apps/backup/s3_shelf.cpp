#include "apps/backup/s3_shelf.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/s3_client/rules.hpp"

#include <fmt/format.h>

#include <atomic>
#include <stdexcept>
#include <thread>
#include <utility>

namespace dunlin::backup {

namespace {

/// With pauses that double, half a minute in all.
constexpr int s3_attempts = 8;

using namespace s3_client;

class s3_shelf final : public shelf {
public:
  explicit s3_shelf(s3_place place) : place_{std::move(place)}, web_{{place_.ca_file}} {
    const auto parts = bucket_url::parse(place_.url);
    if (!parts) throw std::runtime_error{fmt::format("{} is not {}", place_.url, bucket_url::form)};
    bucket_ = parts->bucket;
    prefix_ = parts->prefix;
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
    if (!is_missing_key(answer)) fail("read", name, answer);
    return std::nullopt;
  }

  void remove(const std::string& name) override {
    const auto answer = send({"DELETE", url_of(name)});
    if (answer.status / 100 != 2 && answer.status != 404) fail("remove", name, answer);
  }

  void list(const std::string& folder,
            const std::function<void(const listed_file&)>& visit) override {
    for (listing pages(prefix_ + folder + "/"); !pages.query().empty();) {
      const auto answer = send({"GET", bucket_ + "?" + pages.query()});
      if (answer.status != 200) fail("list", folder, answer);
      const auto keys = pages.take(answer.body);
      if (!keys) fail("list all of", folder, {0, "the store's answer is incomplete"});
      for (const auto& one : *keys)
        visit({one.key.substr(prefix_.size()), one.size});
    }
  }

private:
  std::string url_of(const std::string& name) const { return bucket_ + "/" + prefix_ + name; }

  web_answer send(web_call call) {
    call.signed_by = &place_.keys;
    call.answer_bytes_max = shelved_bytes_max;
    if (!place_.session_token.empty())
      call.headers.push_back("x-amz-security-token: " + place_.session_token);
    for (auto attempt = 1;; ++attempt) {
      auto answer = web_.send(call);
      if (answer.status != 0) has_answered_ = true;
      // Who has never answered is more likely misspelt than busy.
      if (!is_transient(answer) || attempt >= (has_answered_ ? s3_attempts : 2)) return answer;
      std::this_thread::sleep_for(pause_after(attempt));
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
