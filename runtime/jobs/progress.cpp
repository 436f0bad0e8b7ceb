#include "runtime/jobs/progress.hpp"

#include <fmt/format.h>
#include <boost/locale/utf.hpp>

namespace dunlin::jobs {

/// An error may quote a key or a foreign server, but reports must be bounded and valid UTF-8.
static std::string reportable(const std::string& error) {
  constexpr std::size_t bytes_max = 8192;
  namespace utf = boost::locale::utf;
  const auto kept = std::string_view(error).substr(0, bytes_max);
  std::string text;
  for (const auto* at = kept.begin(); at != kept.end();) {
    const auto* next = at;
    if (utf::is_valid_codepoint(utf::utf_traits<char>::decode(next, kept.end())))
      text.append(std::exchange(at, next), next);
    else
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(*at++));
  }
  return error.size() > bytes_max ? text + "..." : text;
}

void progress::add(std::uint64_t items, std::uint64_t bytes) const {
  if (on_work_ && (items > 0 || bytes > 0)) on_work_(items, bytes);
}

void progress::fail(const std::string& subject, const std::string& why) {
  if (failures_++ == 0) first_error_ = reportable(subject.empty() ? why : subject + ": " + why);
}

void progress::alert(const std::string& sentence) {
  alerts_ = reportable(alerts_.empty() ? sentence : alerts_ + "; " + sentence);
}

task<bool> progress::attempt(std::string subject, task<void> part) {
  try {
    co_await part;
    co_return true;
  } catch (const failure& met) {
    fail(subject, met.why);
  }
  co_return false;
}

std::string progress::error() const {
  if (failures_ == 0) return alerts_;
  return failures_ == 1 ? first_error_
                        : fmt::format("{} (the first of {} errors)", first_error_, failures_);
}

task<void> for_each_bucket(const std::vector<v1::BucketRecord>& buckets, progress& run,
                           bucket_step step) {
  for (const auto& bucket : buckets) {
    auto attempting = run.attempt("bucket " + bucket.name(), step(bucket));
    co_await attempting;
  }
}

}  // namespace dunlin::jobs
