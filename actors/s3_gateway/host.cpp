#include "actors/s3_gateway/host.hpp"

#include "actors/s3_gateway/target.hpp"

#include <algorithm>

namespace dunlin::s3 {

namespace {

constexpr std::string_view website_mark = "website:";
constexpr std::size_t rivals_max = 8;  // each is looked up

/// Of an IPv6 address only its bracket is left, which is no name with a dot.
std::string name_of(std::string_view header) {
  auto name = lower(header.substr(0, header.find(':')));
  if (name.ends_with('.')) name.pop_back();
  return name;
}

bool has_no_room_for_a_bucket(std::string_view name) {
  return name.find('.') == std::string_view::npos ||
         name.find_first_not_of("0123456789.") == std::string_view::npos;
}

bool contains(const std::vector<std::string>& all, std::string_view name) {
  return std::find(all.begin(), all.end(), name) != all.end();
}

/// What stands before the longest domain; empty if none fits.
std::string before_a_domain(const std::string& name, const std::vector<std::string>& domains) {
  std::size_t longest = 0;
  for (const auto& domain : domains)
    if (name.ends_with("." + domain)) longest = std::max(longest, domain.size() + 1);
  return longest ? name.substr(0, name.size() - longest) : std::string();
}

/// Any front part of the name may be a bucket before a domain that nobody has configured, and the
/// whole one too: S3 lets a bucket be called like the alias that leads to it.
std::vector<std::string> front_parts(const std::string& name) {
  std::vector<std::string> out;
  for (auto dot = name.find('.'); out.size() < rivals_max; dot = name.find('.', dot + 1)) {
    const auto part = name.substr(0, dot);
    if (valid_bucket_name(part)) out.push_back(part);
    if (dot == std::string::npos) break;
  }
  return out;
}

}  // namespace

host_reading read_host(std::string_view header, const endpoint_names& known) {
  host_reading out;
  const auto name = name_of(header);
  if (contains(known.websites, name) && !contains(known.nodes, name) && valid_bucket_name(name) &&
      !has_no_room_for_a_bucket(name))
    return {.bucket = name, .website = true};
  if (has_no_room_for_a_bucket(name) || contains(known.domains, name)) return out;
  auto bucket = before_a_domain(name, known.domains);
  if (contains(known.nodes, name)) {
    if (valid_bucket_name(bucket)) out.rivals.push_back(std::move(bucket));
    return out;
  }
  if (auto site = before_a_domain(name, known.websites);
      !site.empty() && (bucket.empty() || site.size() < bucket.size()))
    return {.bucket = std::move(site), .website = true};
  out.bucket = std::move(bucket);
  if (!out.bucket.empty() || known.any_host) return out;
  out.rivals = front_parts(name);
  out.in_doubt = valid_bucket_name(name.substr(0, name.find('.')));
  return out;
}

std::string forwarded_text(const host_reading& host) {
  return host.website ? std::string(website_mark) + host.bucket : host.bucket;
}

host_reading read_forwarded_host(std::string_view text) {
  const bool website = text.starts_with(website_mark);
  return {.bucket = std::string(text.substr(website ? website_mark.size() : 0)),
          .website = website};
}

}  // namespace dunlin::s3
