/// VERIFIER: checks the tokens of the providers that the topology file names. It loads keys on
/// another thread, and only when a token needs them. Thread safe.
#pragma once

#include "runtime/observe/notices.hpp"
#include "runtime/topology/topology.hpp"

#include <memory>

namespace dunlin::oidc {

struct verdict {
  /// After `pending`, the caller asks again a moment later.
  enum kind : std::uint8_t { valid, invalid, expired, unreachable, pending };

  kind is = invalid;
  std::string reason{};
  std::string provider{};  ///< the issuer without its scheme and its final slash
  std::string subject{}, audience{};
  /// The claim `aud` holds only the audience that the verifier accepted.
  std::multimap<std::string, std::string> claims{};
  /// The session tags, from the claims in which AWS expects them.
  std::vector<std::pair<std::string, std::string>> tags{};
  std::vector<std::string> transitive_keys{};
};

class verifier {
public:
  verifier(const std::vector<topology::oidc_provider>& providers,
           const std::shared_ptr<notices>& board);

  verdict check(const std::string& compact, std::int64_t now_ms) const;

private:
  std::map<std::string, std::shared_ptr<class key_cache>> by_issuer_;
};

}  // namespace dunlin::oidc
