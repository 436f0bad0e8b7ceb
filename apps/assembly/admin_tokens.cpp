#include "apps/assembly/admin_tokens.hpp"

#include "apps/assembly/cluster_files.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/monotonic.hpp"

#include <fmt/format.h>

#include <memory>
#include <mutex>
#include <sstream>
#include <utility>

namespace dunlin::assembly {

namespace {

std::int64_t seconds_since_1970() { return crypto::system_wall_clock{}.now_ms() / 1000; }

class token_watch {
public:
  token_watch(topology::cluster of, std::string first)
      : of_{std::move(of)}, known_{std::move(first)} {}

  std::vector<std::string> now() {
    const std::scoped_lock held{guard_};
    if (const auto time = monotonic_now(); time >= look_at_) {
      look_at_ = time + std::chrono::seconds(1);
      read();
    }
    return known_;
  }

private:
  void read() {
    known_.resize(1);
    if (auto token = read_token(of_)) known_.front() = std::move(*token);
    const auto text = crypto::read_secret_file(former_token_file(of_));
    std::istringstream words{text ? *text : std::string{}};
    std::int64_t until = 0;
    if (std::string former;
        words >> until && std::getline(words >> std::ws, former) && seconds_since_1970() < until)
      known_.push_back(std::move(former));
  }

  const topology::cluster of_;
  std::mutex guard_;
  std::vector<std::string> known_;
  std::chrono::milliseconds look_at_{};
};

}  // namespace

std::string former_token_file(const topology::cluster& of) { return token_file(of) + ".former"; }

token_source watch_tokens(const topology::cluster& of, std::string first) {
  return [watch = std::make_shared<token_watch>(of, std::move(first))] { return watch->now(); };
}

result<void> replace_token(const topology::cluster& of, const std::string& fresh,
                           std::chrono::seconds overlap) {
  const auto before = read_token(of);
  const auto former = before && overlap.count() > 0
                          ? fmt::format("{} {}\n", seconds_since_1970() + overlap.count(), *before)
                          : std::string{};
  if (auto done = crypto::write_secret_file(former_token_file(of), former); !done) return done;
  return crypto::write_secret_file(token_file(of), fresh + "\n");
}

}  // namespace dunlin::assembly
