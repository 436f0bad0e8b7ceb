/// SIGN-IN: exchanges the code of a link, or a token, for a ticket. Thread safe.
#pragma once

#include "apps/assembly/admin_tokens.hpp"
#include "apps/console/tickets.hpp"
#include "runtime/clock.hpp"
#include "runtime/http/exchange.hpp"

#include <map>
#include <mutex>

namespace dunlin::console {

class sign_in {
public:
  sign_in(const topology::cluster& of, node_id self, assembly::token_source tokens,
          const wall_clock& clock)
      : cluster_(of), self_(std::move(self)), tokens_(std::move(tokens)), clock_(clock) {}

  /// Answers a request whose bearer token is a code, the admin token or the reading token.
  void serve(const http::exchange_ptr& exchange);
  std::optional<ticket> ticket_of(const http::request& request) const;

private:
  /// Returns whether the secret may change the cluster, or nothing if it is wrong.
  std::optional<bool> judge(const std::string& secret, const std::string& token);

  const topology::cluster& cluster_;
  const node_id self_;
  const assembly::token_source tokens_;
  const wall_clock& clock_;
  const std::int64_t started_ms_ = clock_.now_ms();
  std::mutex guard_;
  std::map<std::string, std::int64_t> used_codes_;  // with their ends
};

}  // namespace dunlin::console
