#include "runtime/oidc/key_source.hpp"

#include "runtime/oidc/token.hpp"
#include "runtime/text.hpp"

#include <boost/json.hpp>

namespace dunlin::oidc {

static constexpr std::size_t keys_max = 100;

static boost::json::object read_key_file(const std::string& path) {
  const auto text = plain_text::read_file(path, document_bytes_max);
  if (!text) throw std::runtime_error(path + " cannot be read, or is larger than 256 KiB");
  return parse_document(*text, path);
}

boost::json::array load_keys(const topology::oidc_provider& provider,
                             const network_limit& networks) {
  auto set =
      provider.jwks_file.empty()
          ? fetch_document(provider, {text_in(discover(provider, networks), "jwks_uri"), networks})
          : read_key_file(provider.jwks_file);
  const auto* keys = set["keys"].if_array();
  if (!keys || keys->size() > keys_max)
    throw std::runtime_error("the key set has no list of at most 100 keys");
  return *keys;
}

}  // namespace dunlin::oidc
