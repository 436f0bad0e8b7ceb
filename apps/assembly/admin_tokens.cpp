#include "apps/assembly/admin_tokens.hpp"

#include "apps/assembly/cluster_files.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/monotonic.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <ranges>
#include <sstream>
#include <utility>

namespace dunlin::assembly {

namespace {

std::int64_t seconds_since_1970() { return crypto::system_wall_clock{}.now_ms() / 1000; }

constexpr std::string_view replaced_mark = "replaced ";
constexpr std::ptrdiff_t replaced_tokens_max = 64;

/// The newest comes first.
std::vector<std::string> replaced_token_hashes(const topology::cluster& of) {
  std::vector<std::string> all;
  std::istringstream lines{crypto::text_or_none(former_token_file(of))};
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with(replaced_mark)) all.push_back(line.substr(replaced_mark.size()));
  return all;
}

class token_watch {
public:
  token_watch(topology::cluster of, std::string first)
      : of_{std::move(of)}, known_{std::move(first)} {}

  std::vector<std::string> now() {
    const std::scoped_lock held{guard_};
    if (const auto time = monotonic_now(); time >= look_at_) {
      look_at_ = time + token_read_interval;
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
  auto former = before && overlap.count() > 0
                    ? fmt::format("{} {}\n", seconds_since_1970() + overlap.count(), *before)
                    : std::string{};
  auto hashes = replaced_token_hashes(of);
  if (before) hashes.insert(hashes.begin(), token_hash(*before));
  for (const auto& one : hashes | std::views::take(replaced_tokens_max))
    former += fmt::format("{}{}\n", replaced_mark, one);
  if (auto done = crypto::write_secret_file(former_token_file(of), former); !done) return done;
  return crypto::write_secret_file(token_file(of), fresh + "\n");
}

std::string token_hash(const std::string& token) { return crypto::hex(crypto::sha256::of(token)); }

bool has_replaced_token(const topology::cluster& of, const std::string& hash) {
  const auto present = read_token(of);
  // The list is written first, so it names the present token for a moment.
  const auto hashes = replaced_token_hashes(of);
  return present && std::ranges::contains(hashes, hash) &&
         !std::ranges::contains(hashes, token_hash(*present));
}

}  // namespace dunlin::assembly
