#include "runtime/tenancy/billing.hpp"

#include "runtime/policy/iso_time.hpp"

#include <fmt/chrono.h>

#include <algorithm>

namespace dunlin::tenants {

namespace {

__extension__ using wide = unsigned __int128;

constexpr std::uint64_t million = 1'000'000, gibibyte = 1ULL << 30U, month_hours = 730;

std::uint64_t cost_of(std::uint64_t amount, std::uint64_t price, std::uint64_t per) {
  return static_cast<std::uint64_t>(std::min<wide>(wide{amount} * price / per, INT64_MAX));
}

bool is_plain_word(const std::string& name) {
  const auto is_month = [&](const char* month) { return name.starts_with(month); };
  const auto months = {"jan", "feb", "mar", "apr", "may", "jun",
                       "jul", "aug", "sep", "oct", "nov", "dec"};
  const auto may_be_date = name.find_first_of("0123456789") != std::string::npos &&
                           std::ranges::any_of(months, is_month);
  return name.front() >= 'a' && name.front() <= 'z' && !may_be_date && name != "true" &&
         name != "false";
}

std::string text_cell(const std::string& name) {
  std::string cell = name.empty() || is_plain_word(name) ? "" : "'";
  for (const auto c : name)
    cell.append(c == '"' ? 2 : 1, c);
  return name.find_first_of("\",;\t\r\n") == std::string::npos ? cell : '"' + cell + '"';
}

}  // namespace

std::string show_day(std::uint32_t day) {
  return fmt::format("{:%F}", fmt::gmtime(day * (day_ms / 1000)));
}

std::optional<std::uint32_t> parse_day(const std::string& text) {
  const auto time_ms = policy::parse_iso_time(text);
  if (!time_ms || *time_ms < 0 || show_day(day_of(*time_ms)) != text) return {};
  return day_of(*time_ms);
}

std::vector<UsageLine> lines_of(const DayUsage& row, const v1::Tenant& tenant) {
  v1::PriceList prices;
  for (const auto& one : tenant.prices())
    if (one.from_day() <= row.day()) prices = one;
  UsageLine common;
  common.set_day(show_day(row.day()));
  common.set_account(row.account());
  common.set_tenant(tenant.name());
  common.set_bucket(row.bucket());
  common.set_plan(row.by_calls() ? "calls" : "space");
  std::vector<UsageLine> all;
  for (const auto& calls : row.calls()) {
    auto& line = all.emplace_back(common);
    line.set_item(calls.operation());
    line.set_requests(calls.count());
    line.set_bytes_in(calls.bytes_in());
    line.set_bytes_out(calls.bytes_out());
    if (row.by_calls())
      line.set_cost_micros(
          cost_of(calls.count(), calls.writes() ? prices.million_writes() : prices.million_reads(),
                  million) +
          cost_of(calls.bytes_out(), prices.gib_sent(), gibibyte));
  }
  std::ranges::sort(all, {}, &UsageLine::item);
  if (row.byte_hours() == 0) return all;
  auto& space = all.emplace_back(common);
  space.set_item("space");
  space.set_byte_hours(row.byte_hours());
  if (!row.by_calls())
    space.set_cost_micros(cost_of(row.byte_hours(), prices.gib_month(), gibibyte * month_hours));
  return all;
}

std::string csv_row(const UsageLine& line) {
  return fmt::format("{},{},{},{},{},{},{},{},{},{},{}.{:06}\r\n", line.day(),
                     text_cell(line.account()), text_cell(line.tenant()), text_cell(line.bucket()),
                     line.plan(), text_cell(line.item()), line.requests(), line.bytes_in(),
                     line.bytes_out(), line.byte_hours(), line.cost_micros() / million,
                     line.cost_micros() % million);
}

}  // namespace dunlin::tenants
