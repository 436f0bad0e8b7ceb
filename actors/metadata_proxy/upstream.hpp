/// UPSTREAM: the proxy as a client of access nodes. What goes wrong is thrown as s3::failure.
#pragma once

#include "actors/metadata_proxy/metadata_proxy.hpp"
#include "actors/s3_gateway/error.hpp"

namespace dunlin::metadata {

using coro::task;
using proxy_errands = errands<metadata_proxy_actor>;

/// A region, and where it is entered.
struct route {
  std::string region;
  topology::url door;
};

struct question {
  std::string method;
  std::string target;  ///< escaped
  std::vector<http::header> headers{};
  std::string body{};
};

class upstream {
public:
  upstream(const metadata_proxy_options& options, proxy_errands& work)
      : options_{options}, work_{work} {}

  route own() const { return {options_.region, options_.entrance}; }

  /// The body of a good answer. A region whose door does not open is asked through the own one,
  /// here and in the next.
  task<std::string> ask(route to, question what);
  /// With the client's body, and the answer as it comes: its status.
  task<int> pass(route to, question what, http::exchange_ptr client);

private:
  http::request signed_head(const route& to, const question& what, std::string payload_hash) const;
  coro::async<result<http::whole_answer>> call(const route& to, const question& what);
  coro::async<http::relayed> stream(const route& to, const question& what,
                                    const http::exchange_ptr& client);
  bool may_go_round(route& to, ec why) const;

  const metadata_proxy_options& options_;
  proxy_errands& work_;
};

}  // namespace dunlin::metadata
