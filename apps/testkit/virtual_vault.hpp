/// VIRTUAL VAULT: the transit engine of a simulated world. It needs no token.
#pragma once

#include <map>

#include "runtime/s3_client/transport.hpp"

namespace dunlin::testkit {

class virtual_vault {
public:
  static constexpr std::string_view address = "http://127.0.0.1:8200";
  enum class fault : std::uint8_t { none, sealed, hangs };
  struct transit_key {
    int version = 1, min_decryption_version = 1;
  };

  s3_client::web_answer serve(const s3_client::store_request& request);

  fault trouble = fault::none;
  std::map<std::string, transit_key> keys;
  std::map<std::string, int> calls;  ///< that were served, by action

private:
  s3_client::web_answer decrypt(const std::string& name, const std::string& body) const;
};

}  // namespace dunlin::testkit
