#include "runtime/tenancy/meter.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::tenants {

void meter::add(std::int64_t now_ms, const metered_call& call) {
  key more{day_of(now_ms), call};
  const std::scoped_lock held{guard_};
  auto& all = sums_[call.bucket.empty() ? call.account : call.bucket];
  const auto sum =
      std::ranges::find_if(all, [&](const key& one) { return subject(one) == subject(more); });
  if (sum == all.end()) return all.push_back(std::move(more));
  sum->second.count += call.count;
  sum->second.bytes_in += call.bytes_in;
  sum->second.bytes_out += call.bytes_out;
}

std::vector<DayUsage> meter::take() {
  std::unique_lock held{guard_};
  const auto sums = std::exchange(sums_, {});
  held.unlock();
  std::vector<key> all;
  for (const auto& [name, some] : sums)
    all.insert(all.end(), some.begin(), some.end());
  std::ranges::sort(all, [](const key& a, const key& b) { return subject(a) < subject(b); });
  std::vector<DayUsage> rows;
  for (const auto& [day, sum] : all) {
    auto& row = rows.emplace_back();
    row.set_day(day);
    row.set_account(sum.account);
    row.set_bucket(sum.bucket);
    row.set_by_calls(sum.by_calls);
    auto& calls = *row.add_calls();
    calls.set_operation(std::string(sum.service).append(":").append(sum.operation));
    calls.set_writes(sum.writes);
    calls.set_count(sum.count);
    calls.set_bytes_in(sum.bytes_in);
    calls.set_bytes_out(sum.bytes_out);
  }
  return rows;
}

}  // namespace dunlin::tenants
