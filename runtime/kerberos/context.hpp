/// KERBEROS CONTEXT: a server's side of a security context, through the system's GSSAPI library. It
/// needs only a keytab, and never calls the KDC. Every function may throw `failure`.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace dunlin::kerberos {

struct failure {
  std::uint32_t major, minor;
  std::string reason;
};

struct acceptance {
  std::string principal;
  std::uint32_t seconds = 0;  ///< until the ticket ends
  std::string reply_token;
  std::string exported;  ///< contains the session key
};

void check_keytab(const std::string& keytab);
acceptance accept(const std::string& keytab, std::string_view token);

/// Several threads may use one context at the same time.
class context {
public:
  explicit context(std::string_view exported);

  std::string sign(std::string_view bytes) const;
  void verify(std::string_view bytes, std::string_view signature) const;
  std::string encrypt(std::string_view bytes) const;
  std::string decrypt(std::string_view token) const;

private:
  struct copies;
  std::shared_ptr<copies> copies_;
};

}  // namespace dunlin::kerberos
