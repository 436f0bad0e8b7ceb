#include "actors/audit/scan.hpp"

#include "runtime/audit/json_line.hpp"

#include <boost/json.hpp>

#include <fnmatch.h>

#include <algorithm>

namespace dunlin::audit {
namespace {

namespace json = boost::json;

constexpr std::uint64_t scanned_bytes_max = 4U << 20U;  // of each stream

std::string_view text_in(const json::value* object, std::string_view name) {
  const auto* found =
      object && object->is_object() ? object->get_object().if_contains(name) : nullptr;
  return found && found->is_string() ? std::string_view(found->get_string()) : std::string_view();
}

/// "alice" is a name within "arn:aws:iam::000000000000:user/alice" and "operator:alice".
bool has_name(std::string_view caller, std::string_view name) {
  const auto is_border = [&](std::size_t at) {
    return at >= caller.size() || caller[at] == ':' || caller[at] == '/';
  };
  for (auto at = caller.find(name); at != std::string_view::npos; at = caller.find(name, at + 1))
    if ((at == 0 || is_border(at - 1)) && is_border(at + name.size())) return true;
  return false;
}

/// Hides what belongs to another account. Returns false if the record is not this one's at all.
bool restrict_to(json::object& one, std::string_view account) {
  const auto is_in = [&](std::string_view member) {
    const auto* found = one.if_contains(member);
    return found && found->is_string() && found->get_string() == account;
  };
  const auto is_caller = is_in("account"), is_owner = is_in("bucket_account");
  if (!is_owner) one.erase("bucket_account");
  if (!is_caller && one.contains("account"))
    for (const auto* member : {"caller", "access_key", "source", "user_agent", "details"})
      one.erase(member);
  return is_caller || is_owner;
}

class matcher {
public:
  explicit matcher(const Filter& by) : by_(by) {
    for (const auto* text :
         {&by.request_id(), &by.caller(), &by.prefix(), &by.bucket(), &by.tenant(), &by.service()})
      if (!text->empty()) needles_.push_back(escaped(*text));
    if (!by.operation().empty() && !is_pattern_) needles_.push_back(escaped(by.operation()));
    if (by.denied()) needles_.emplace_back(R"("category":"denial")");
    if (by.failed()) needles_.emplace_back(R"("error":")");
  }

  /// Most lines are ruled out without parsing them.
  bool may_match(std::string_view line, std::int64_t time_ms) const {
    return time_ms >= by_.since_ms() && (by_.until_ms() == 0 || time_ms < by_.until_ms()) &&
           std::ranges::all_of(needles_, [&](const std::string& needle) {
             return memmem(line.data(), line.size(), needle.data(), needle.size()) != nullptr;
           });
  }

  bool matches(const json::value& one) const {
    const auto is = [&](std::string_view member, const std::string& wanted) {
      return wanted.empty() || text_in(&one, member) == wanted;
    };
    return is("bucket", by_.bucket()) &&
           (is_pattern_ ? fits_pattern(one) : is("operation", by_.operation())) &&
           is("service", by_.service()) && is("request_id", by_.request_id()) &&
           (by_.caller().empty() || has_caller(one)) && (by_.prefix().empty() || has_key(one));
  }

private:
  bool fits_pattern(const json::value& one) const {
    const std::string operation(text_in(&one, "operation"));
    return fnmatch(by_.operation().c_str(), operation.c_str(), FNM_CASEFOLD) == 0;
  }

  bool has_caller(const json::value& one) const {
    return has_name(text_in(&one, "caller"), by_.caller()) ||
           text_in(&one, "access_key") == by_.caller() ||
           has_name(text_in(one.get_object().if_contains("details"), "on_behalf_of"), by_.caller());
  }

  bool has_key(const json::value& one) const {
    const auto fits = [&](const json::value& in) {
      return text_in(&in, "key").starts_with(by_.prefix());
    };
    const auto* objects = one.get_object().if_contains("objects");
    return fits(one) ||
           (objects && objects->is_array() && std::ranges::any_of(objects->get_array(), fits));
  }

  const Filter& by_;
  bool is_pattern_ = has_wildcards(by_);
  std::vector<std::string> needles_;
};

class stream_scan {
public:
  stream_scan(const Scan& wish, Scanned::Stream& into) : wish_(wish), into_(into) {}

  bool is_full() const {
    return static_cast<std::uint32_t>(into_.matches_size()) >= wish_.limit() ||
           matched_bytes_ >= page_bytes_max / 4 || scanned_bytes_ >= scanned_bytes_max;
  }

  void take(const spool::chunk& lines) {
    std::vector<std::pair<std::uint64_t, std::string_view>> all;
    for_each_line(lines, [&](std::uint64_t position, std::string_view line) {
      all.emplace_back(position, line);
      return true;
    });
    if (!wish_.oldest_first()) std::ranges::reverse(all);
    for (const auto& [begin, line] : all) {
      if (is_full()) return;
      const auto end = std::min(begin + line.size() + 1, lines.end());
      look_at(line, wish_.oldest_first() ? begin : end);
      into_.set_position(wish_.oldest_first() ? end : begin);
    }
  }

private:
  void look_at(std::string_view line, std::uint64_t position) {
    scanned_bytes_ += line.size() + 1;
    const auto time_ms = time_of_line(line);
    if (!time_ms) return into_.set_skipped(true);
    into_.set_time_ms(*time_ms);
    if (!filter_.may_match(line, *time_ms)) return;
    json::error_code failed;
    auto one = json::parse(line, failed);
    if (failed) return into_.set_skipped(true);
    const auto& account = wish_.filter().tenant();
    // The filter sees only what the tenant may see, so it cannot test guesses of the rest.
    if ((!account.empty() && !restrict_to(one.get_object(), account)) || !filter_.matches(one))
      return;
    auto& found = *into_.add_matches();
    found.set_time_ms(*time_ms);
    found.set_position(position);
    found.set_record(account.empty() ? std::string(line) : json::serialize(one));
    matched_bytes_ += line.size();
  }

  const Scan& wish_;
  Scanned::Stream& into_;
  matcher filter_{wish_.filter()};
  std::uint64_t matched_bytes_ = 0, scanned_bytes_ = 0;
};

bool scan_stream(store& files, stream of, const Scan& wish, Scanned::Stream& into) {
  const auto begin = files.begin(of), end = files.end(of);
  const auto forward = wish.oldest_first();
  into.set_end(end);
  into.set_position(forward ? begin : end);
  if (const auto index =
          static_cast<int>(std::ranges::find(record_streams, of) - record_streams.begin());
      index < wish.positions_size()) {
    const auto given = wish.positions(index);
    // A position beyond the end is from before the node has lost its disk.
    if (given <= end) into.set_position(given);
    into.set_skipped(forward && (given < begin || given > end));
  }
  for (stream_scan state(wish, into); !state.is_full();) {
    const auto lines =
        forward ? files.read_from(of, into.position()) : files.read_before(of, into.position());
    if (!lines || lines->lines.empty()) return lines.has_value();
    state.take(*lines);
  }
  into.set_more(forward ? into.position() < end : into.position() > begin);
  return true;
}

}  // namespace

Scanned scan(store& files, const Scan& wish) {
  Scanned found;
  for (const auto of : record_streams)
    if (!scan_stream(files, of, wish, *found.add_streams())) return {};
  return found;
}

}  // namespace dunlin::audit
