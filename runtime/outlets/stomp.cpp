// STOMP 1.2 with receipts. Debian has no C library for it, so libcurl provides the connection, and
// this file the two frames that a sender writes and the three that it reads.
#include "runtime/outlets/curl_handle.hpp"

#include <fmt/format.h>

namespace dunlin::outlets {
namespace {

std::string stomp_header(const std::string& frame, const std::string& name) {
  const auto at = frame.find('\n' + name + ':');
  if (at >= frame.find("\n\n")) return {};
  const auto value = at + name.size() + 2;
  return frame.substr(value, frame.find('\n', value) - value);
}

class stomp_session final : public session {
public:
  explicit stomp_session(const session_setup& with) : with_(with), line_(with, "") {
    line_.set(CURLOPT_CONNECT_ONLY, 1L);
    line_.set(CURLOPT_SSL_ENABLE_ALPN, 0L);
    check(curl_easy_perform(line_.get()));
    unsent_ = "CONNECT\naccept-version:1.2\nhost:" + with.virtual_host() + '\n';
    if (!with.target.user.empty())
      unsent_ += fmt::format("login:{}\npasscode:{}\n", with.target.user, with.secret);
    unsent_ += {'\n', '\0'};
  }

  // Topics and ids have no character that would need an escape.
  void send(std::uint64_t tag, const message& what) override {
    const auto life = what.time_to_live.count();
    frames_ += fmt::format(
        "SEND\ndestination:{}\nreceipt:{}\ncorrelation-id:{}\n{}\ncontent-type:{}\ncontent-length:{"
        "}\n\n{}{}",
        what.topic, tag, what.id, life > 0 ? fmt::format("expiration:{}", life) : "persistent:true",
        what.content_type, what.body.size(), what.body, '\0');
  }

  void serve() override {
    if (is_connected_ && unsent_.empty()) unsent_.swap(frames_);
    std::size_t count = 0;
    if (!unsent_.empty() &&
        check(curl_easy_send(line_.get(), unsent_.data(), unsent_.size(), &count)))
      unsent_.erase(0, count);
    with_.wait_for(line_.info<curl_socket_t>(CURLINFO_ACTIVESOCKET),
                   !unsent_.empty() || (is_connected_ && !frames_.empty()));
    std::array<char, 16'384> bytes{};  // a whole TLS record
    if (!check(curl_easy_recv(line_.get(), bytes.data(), bytes.size(), &count))) return;
    if (count == 0) throw std::runtime_error("the broker has closed the connection");
    for (const auto byte : std::string_view(bytes.data(), count))
      take(byte);
  }

private:
  /// Returns false if the socket is not ready.
  bool check(CURLcode code) const {
    if (code != CURLE_OK && code != CURLE_AGAIN) throw std::runtime_error(line_.reason(code));
    return code == CURLE_OK;
  }

  void take(char byte) {
    if (byte == '\r' || (byte == '\n' && heard_.empty())) return;
    heard_ += byte;
    if (byte != '\0' && heard_.size() < answer_bytes_max) return;
    if (heard_.starts_with("CONNECTED\n"))
      is_connected_ = true;
    else if (heard_.starts_with("RECEIPT\n"))
      with_.settle(std::strtoull(stomp_header(heard_, "receipt-id").c_str(), nullptr, 10), {});
    else
      throw std::runtime_error(heard_.starts_with("ERROR\n")
                                   ? "the broker says: " + stomp_header(heard_, "message")
                                   : "the answer is not STOMP");
    heard_.clear();
  }

  const session_setup& with_;
  curl_handle line_;
  bool is_connected_ = false;
  /// TLS must repeat a write with the same buffer, so new frames wait apart.
  std::string unsent_, frames_, heard_;
};

}  // namespace

std::unique_ptr<session> open_stomp(const session_setup& with) {
  return std::make_unique<stomp_session>(with);
}

}  // namespace dunlin::outlets
