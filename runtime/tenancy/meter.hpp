/// METER: sums the completed operations of one access node until they are sealed. Thread safe.
#pragma once

#include "messages/tenants/protocol.hpp"

#include <mutex>
#include <unordered_map>

namespace dunlin::tenants {

struct metered_call {
  std::string account, bucket;
  bool by_calls = false;
  std::string_view service, operation;  ///< both are literals
  bool writes = false;
  std::uint64_t count = 1, bytes_in = 0, bytes_out = 0;
};

class meter {
public:
  void add(std::int64_t now_ms, const metered_call& call);
  /// Returns the sums in a fixed order, and begins anew.
  std::vector<DayUsage> take();

private:
  using key = std::pair<std::uint32_t, metered_call>;
  static auto subject(const key& of) {
    return std::tie(of.first, of.second.account, of.second.bucket, of.second.by_calls,
                    of.second.service, of.second.operation);
  }

  std::mutex guard_;
  std::unordered_map<std::string, std::vector<key>> sums_;  // by bucket, or else by account
};

}  // namespace dunlin::tenants
