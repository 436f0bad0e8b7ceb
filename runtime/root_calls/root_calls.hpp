/// ROOT CALLS: IAM and S3 requests that a node makes to its own gateway as an account's root user,
/// so that the usual rules and audit records hold. All calls throw jobs::failure.
#pragma once

#include "messages/tenants/account_orders.pb.h"
#include "runtime/crypto/secret_sealer.hpp"
#include "runtime/jobs/context.hpp"

namespace dunlin::root_calls {

struct gateway {
  http::acceptor entry;
  std::shared_ptr<const crypto::secret_sealer> secrets;
  std::string region;
};

/// What the audit record says about a request.
struct origin {
  std::string caller, peer, request_id;
  std::int64_t now_ms = 0;
  bool secure = true;  ///< the request itself crosses no network
  bool hides_client = false;
  std::string endpoint{};
};

struct signing_keys {
  std::string access_key, secret, token{};
};

struct request {
  std::string method;
  std::string target;  ///< its query is sorted and encoded
  std::string body{};
  std::string service = "s3";
  std::vector<std::string> headers{};  ///< "name: value"
};

/// `tenant` is a name or an account id. It is empty for the default account.
coro::task<std::string> account_named(jobs::context& work, std::string tenant);

/// The report has a refusal if the request got no whole response.
coro::task<tenants::AccountReport> send(jobs::context& work, gateway through,
                                        tenants::AccountOrder order, origin from);

/// The same for any request with other keys.
coro::task<tenants::AccountReport> send_as(jobs::context& work, gateway through, signing_keys keys,
                                           request call, origin from);

}  // namespace dunlin::root_calls
