/// UPSTREAM: the proxy as a client of access nodes. What goes wrong is thrown as s3::failure.
#pragma once

#include "actors/metadata_proxy/metadata_proxy.hpp"
#include "actors/s3_gateway/error.hpp"

#include <set>

namespace dunlin::metadata {

using coro::task;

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
  upstream(const metadata_proxy_options& options, jobs::context& work)
      : options_{options}, work_{work}, entrance_{options.entrance} {}

  route own() const { return {options_.region, entrance_}; }

  /// Asks the own region for its endpoints in the background, unless it has told them lately.
  void refresh_endpoints();

  /// The body of a good answer. A region whose door does not open is asked through the own one,
  /// here and in the next. If the own door fails, the region's other endpoints are tried.
  task<std::string> ask(route to, question what);
  /// With the client's body, and the answer as it comes: its status.
  task<int> pass(route to, question what, http::exchange_ptr client);

private:
  http::request signed_head(const route& to, const question& what, std::string payload_hash) const;
  coro::async<result<http::whole_answer>> call(const route& to, const question& what);
  coro::async<http::relayed> stream(const route& to, const question& what,
                                    const http::exchange_ptr& client);
  task<void> learn_endpoints();
  /// Chooses another door after a failure. False: the request must not, or cannot, be sent again.
  bool fail_over(route& to, const question& what, ec why, std::set<std::string>& failed);

  const metadata_proxy_options& options_;
  jobs::context& work_;
  topology::url entrance_;  // is used until it fails
  std::vector<topology::url> learnt_;
  std::chrono::milliseconds refresh_at_{};
};

}  // namespace dunlin::metadata
