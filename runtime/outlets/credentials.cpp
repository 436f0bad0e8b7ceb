#include "runtime/outlets/credentials.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/shown_certificate.hpp"
#include "runtime/text.hpp"

#include <algorithm>
#include <stdexcept>

namespace dunlin::outlets {

std::string read_secret(const std::string& path) {
  constexpr std::size_t secret_bytes_max = 4096;
  if (path.empty()) return {};
  auto text = plain_text::read_file(path, 4 * secret_bytes_max).value_or("");
  // Blank lines may follow. Spaces at the end of the first line belong to the secret.
  text.erase(
      std::min(text.find_first_of("\r\n", text.find_last_not_of(" \t\r\n") + 1), text.size()));
  if (text.empty() || text.size() > secret_bytes_max ||
      std::ranges::any_of(text, [](unsigned char c) { return c < ' '; }))
    throw std::runtime_error(path + " must be readable, and hold one line of at most 4096 bytes");
  return text;
}

std::string certificate_flaw(const topology::event_target& of, std::chrono::seconds now) {
  if (of.certificate_file.empty()) return {};
  return crypto::certificate_trouble(of.certificate_file, of.key_file, now,
                                     {"certificate_file", "key_file"})
      .value_or("");
}

credentials read_credentials(const topology::event_target& of) {
  credentials made{read_secret(of.secret_file), read_secret(of.authorization_file)};
  for (const auto& path : {of.certificate_file, of.key_file})
    if (!path.empty())
      if (const auto bytes = crypto::read_secret_file(path))
        made.identity += crypto::sha256::of(*bytes);
  return made;
}

}  // namespace dunlin::outlets
