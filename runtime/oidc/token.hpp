/// TOKEN: a signed JSON Web Token. The library cjose parses it and checks its signature.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <string>
#include <vector>

namespace dunlin::oidc {

/// Returns a member that is a string, or else "".
std::string text_in(const boost::json::value& object, std::string_view name);

class token {
public:
  explicit token(std::string compact);

  /// It is empty unless the token is well formed and names an RSA or ECDSA algorithm. Nothing
  /// in it is proved.
  const boost::json::object& claims() const { return claims_; }
  /// Returns the values of a claim that is a string, an integer, a truth value or a list of these.
  /// A name that begins with a slash is a JSON pointer.
  std::vector<std::string> texts(std::string_view claim) const;
  /// `keys` is the list in a JWK Set. At most `tries_max` keys that suit the token are tried.
  bool is_signed_by(const boost::json::array& keys, std::size_t tries_max) const;

private:
  std::string compact_, algorithm_, key_id_;
  boost::json::object claims_;
};

}  // namespace dunlin::oidc
