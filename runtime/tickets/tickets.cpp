#include "runtime/tickets/tickets.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/observe/planted.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace dunlin::tickets {

static constexpr std::size_t mark_bytes = 16;

std::uint64_t pages_of(const v1::PageRun& run) {
  return run.page_bytes() == 0 ? 0 : (run.length() + run.page_bytes() - 1) / run.page_bytes();
}

std::uint64_t length_of_page(const v1::PageRun& run, std::uint64_t index) {
  return std::min(run.page_bytes(), run.length() - index * run.page_bytes());
}

sealer::sealer(std::string_view cluster_secret)
    : secrets_{[secret = std::string(cluster_secret)] { return std::vector{secret}; }} {}

static std::string mark_by(std::string_view secret, std::string_view kind, std::string_view bytes) {
  const auto key = crypto::hmac_sha256(secret, "dunlin tickets");
  return crypto::hex(
      crypto::hmac_sha256(key, std::string(kind).append(bytes)).substr(0, mark_bytes));
}

std::string sealer::mark(std::string_view kind, std::string_view bytes) const {
  return mark_by(secrets_().front(), kind, bytes);
}

bool sealer::is_mark(std::string_view said, std::string_view kind, std::string_view bytes) const {
  if (planted(bug::former_token_refused)) return said == mark(kind, bytes);
  return std::ranges::any_of(secrets_(), [&](const std::string& secret) {
    return crypto::constant_time_equal(said, mark_by(secret, kind, bytes));
  });
}

std::string sealer::seal(const v1::PageGrant& grant) const {
  const auto text = crypto::base64(grant.SerializeAsString());
  return text + '.' + mark("ticket ", text);
}

result<v1::PageGrant> sealer::open(std::string_view ticket, std::int64_t now_ms) const {
  const auto dot = ticket.find('.');
  const auto text = ticket.substr(0, dot);
  if (dot == ticket.npos || !is_mark(ticket.substr(dot + 1), "ticket ", text)) return ec::refused;
  const auto bytes = crypto::from_base64(text);
  v1::PageGrant grant;
  if (!bytes || !grant.ParseFromString(*bytes)) return ec::refused;
  if (now_ms > grant.until_ms()) return ec::stale;
  return grant;
}

std::string sealer::sign(const node_id& node, const std::string& page, const receipt& what) const {
  const auto text = fmt::format("{}.{}.", what.crc32c, what.written_ms);
  return text + mark("receipt ", text + page + node);
}

std::optional<receipt> sealer::check(const node_id& node, const std::string& page,
                                     std::string_view text) const {
  receipt read;
  const auto* end = text.data() + text.size();
  const auto* dot = std::from_chars(text.data(), end, read.crc32c).ptr;
  if (dot != end) std::from_chars(dot + 1, end, read.written_ms);
  const auto said = fmt::format("{}.{}.", read.crc32c, read.written_ms);
  if (!text.starts_with(said) || !is_mark(text.substr(said.size()), "receipt ", said + page + node))
    return std::nullopt;
  return read;
}

}  // namespace dunlin::tickets
