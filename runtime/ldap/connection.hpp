/// CONNECTION: one connection to an LDAP server, through OpenLDAP's client library. All calls
/// block, and together they end within the settings' timeout.
#pragma once

#include "runtime/topology/sign_in_keys.hpp"

#include <memory>
#include <stdexcept>

namespace dunlin::ldap {

/// Its text is for the operator.
struct failure : std::runtime_error {
  failure(const std::string& text, bool down) : runtime_error(text), is_down(down) {}
  bool is_down;  ///< the server is of no use to anybody; otherwise only this search has failed
};

struct entry {
  std::string dn;
  std::map<std::string, std::vector<std::string>>
      values;  ///< by the attributes that were asked for
};

class connection {
public:
  connection(const topology::directory_settings& settings, const std::string& url);
  ~connection();

  /// Returns false if the server refuses the password or the account.
  bool bind(const std::string& dn, const std::string& password);
  /// Throws if more than `most` entries match. Referrals are not followed.
  std::vector<entry> search(const std::string& base, const std::string& filter,
                            const std::vector<std::string>& attributes, int most);
  void expect_entry(const std::string& dn);

private:
  struct state;
  std::unique_ptr<state> state_;
};

/// Replaces %s with the name and %d with the DN, both escaped as values of a filter.
std::string filled_filter(std::string_view filter, const std::string& name, const std::string& dn);

/// Returns one spelling, in lower case, for all ways to write a distinguished name. Returns "" if
/// the text is none.
std::string normal_dn(const std::string& text);

}  // namespace dunlin::ldap
