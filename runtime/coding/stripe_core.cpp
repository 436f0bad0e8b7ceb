#include "runtime/coding/stripe_core.hpp"

#include <algorithm>

namespace dunlin::coding {

stripe_core::stripe_core(code of, std::size_t stripe_bytes, std::size_t offset, std::size_t length)
    : code_(of), payload_bytes_(of.payload_bytes(stripe_bytes)) {
  for (const auto end = offset + length; offset < end; offset += wanted_.back().length) {
    const auto within = offset % payload_bytes_;
    wanted_.push_back(
        {offset / payload_bytes_, within, std::min(payload_bytes_ - within, end - offset)});
  }
}

stripe_core::stripe_core(code of, std::size_t column)
    : code_(of), wanted_{{column}}, failures_{{column, ec::not_found}} {}

void stripe_core::on_slow() {
  for (const auto& one : awaited_)
    suspect(one.column);
}

void stripe_core::on_fetched(const fragment_range& what, result<verified_bytes> got) {
  awaited_.erase(what);
  const auto is_sound = [&](const std::string& bytes) {
    if (what.length > 0) return bytes.size() == what.length;
    return (payload_bytes_ == 0 || bytes.size() == payload_bytes_ + code_.trailer_bytes()) &&
           code_.is_fragment(what.column, bytes, got->crc32c);
  };
  if (got && got->bytes && is_sound(*got->bytes))
    (what.length > 0 ? parts_ : wholes_)[what.column] = std::move(got->bytes);
  else
    failures_[what.column] = got ? ec::damaged : got.error();
}

std::vector<fragment_range> stripe_core::choose_for_rebuild() const {
  std::vector<fragment_range> chosen;
  auto expected = wholes_.size();
  for (const auto& one : awaited_)
    expected += one.length == 0 && !suspects_.contains(one.column) ? 1 : 0;
  for (const auto is_suspect : {false, true})
    for (std::size_t column = 0; column < code_.width(); ++column)
      if (expected + chosen.size() < code_.data && suspects_.contains(column) == is_suspect &&
          !wholes_.contains(column) && !failures_.contains(column) && !awaited_.contains({column}))
        chosen.push_back({column});
  return chosen;
}

std::vector<fragment_range> stripe_core::next() {
  auto missing = wanted_;
  std::erase_if(missing, [&](const auto& one) { return has(one.column); });
  if (missing.empty() || wholes_.size() >= code_.data) {
    outcome_ = assemble();
    return {};
  }
  const auto is_doubtful = [&](const fragment_range& one) {
    return failures_.contains(one.column) || suspects_.contains(one.column);
  };
  if (std::ranges::any_of(missing, is_doubtful)) missing = choose_for_rebuild();
  // With its trailer a fragment can also serve a rebuild.
  for (auto& one : missing)
    if (one.length == payload_bytes_) one.length = 0;
  std::erase_if(missing, [&](const auto& one) { return !awaited_.insert(one).second; });
  if (awaited_.empty()) outcome_ = verdict();
  return missing;
}

result<byte_chain> stripe_core::assemble() {
  byte_chain all;
  for (const auto& [column, offset, length] : wanted_) {
    if (parts_.contains(column)) {
      all.append({parts_[column], *parts_[column]});
      continue;
    }
    has_rebuilt_ = has_rebuilt_ || !has(column);
    const auto whole = has(column) ? wholes_[column] : code_.rebuild(column, wholes_);
    if (!whole) return ec::damaged;
    if (length == 0) return byte_chain(whole);
    all.append({whole, std::string_view(*whole).substr(offset, length)});
  }
  return all;
}

ec stripe_core::verdict() const {
  std::map<ec, std::size_t> counts;
  for (const auto& [column, why] : failures_)
    ++counts[why];
  if (counts[ec::not_found] > code_.parity) return ec::not_found;
  return counts[ec::not_found] + counts[ec::damaged] > code_.parity ? ec::damaged : ec::unavailable;
}

}  // namespace dunlin::coding
