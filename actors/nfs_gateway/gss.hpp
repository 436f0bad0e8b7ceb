/// RPCSEC_GSS: calls with Kerberos (RFC 2203, F20). A client makes its context on a connection of
/// its own, which may reach any access node, so the root partition keeps the contexts.
#pragma once

#include "actors/nfs_gateway/compound.hpp"

namespace dunlin::nfs {

/// Is thrown for a call that is denied with this auth_stat.
struct denied_call {
  std::uint32_t why;
};

/// The Kerberos side of one call.
class gss_call {
public:
  /// Reads the credential and the verifier, and sets the caller. Throws `denied_call`. Returns the
  /// verifier of the reply, or nothing for a replay, which gets no reply.
  task<std::optional<std::string>> authenticate(compound& c, std::uint32_t procedure);
  /// Makes `c.in` read the plain arguments. Throws rpc::bad_xdr if they are not authentic.
  void open_arguments(compound& c);
  /// Signs or encrypts the results, which begin at that position of `c.out`.
  void protect_results(compound& c, std::size_t start) const;

private:
  task<std::string> create_context(compound& c);

  std::shared_ptr<gss_context> context_;
  std::uint32_t sequence_ = 0;
  std::string plain_, creation_result_;
};

}  // namespace dunlin::nfs
