// A token is hexadecimal numbers, each followed by a dot, and then a digest of them and the scope.
// The digest is no secret: a client that forges a token can only deceive itself.
#include "actors/s3_gateway/watch/token.hpp"

#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>

#include <charconv>
#include <vector>

namespace dunlin::s3 {

static std::string watch_digest(std::string_view numbers, const watch_scope& of) {
  constexpr std::size_t digest_bytes = 8;
  const auto all = fmt::format("{} {} {}{} {}{}", numbers, of.founding, of.term,
                               of.has_files ? "f" : "", of.bucket_id, of.prefix);
  return crypto::hex(crypto::sha256::of(all).substr(0, digest_bytes));
}

std::string show_watch_token(const watch_token& token, const watch_scope& scope) {
  auto text = fmt::format("{:x}.{:x}.{:d}.", token.life, token.cursor, token.is_in_doubt);
  for (const auto& [partition, tick] : token.after)
    text += fmt::format("{:x}.{:x}.", partition, tick);
  return text + watch_digest(text, scope);
}

std::optional<watch_token> read_watch_token(std::string_view text, const watch_scope& scope) {
  constexpr std::size_t head = 3;
  auto rest = text.substr(0, text.rfind('.') + 1);
  if (text.substr(rest.size()) != watch_digest(rest, scope)) return {};
  std::vector<std::uint64_t> numbers;
  while (!rest.empty()) {
    const auto* dot = rest.data() + rest.find('.');
    const auto [end, wrong] = std::from_chars(rest.data(), dot, numbers.emplace_back(), 16);
    if (wrong != std::errc{} || end != dot) return {};
    rest.remove_prefix(rest.find('.') + 1);
  }
  if (numbers.size() <= head || (numbers.size() - head) % 2 != 0 ||
      numbers.size() > head + (2 * watched_partitions_max))
    return {};
  watch_token token{numbers[0], numbers[1], numbers[2] != 0};
  for (auto at = head; at < numbers.size(); at += 2)
    token.after[static_cast<partition_id>(numbers[at])] = numbers[at + 1];
  return token;
}

}  // namespace dunlin::s3
