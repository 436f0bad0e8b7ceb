#include "actors/s3_gateway/cors.hpp"

#include "actors/s3_gateway/documents.hpp"
#include "runtime/http/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::s3 {

namespace {

using cors_rule = v1::CorsRules::Rule;

constexpr std::size_t cors_rules_max = 100;

std::string starred(const xml_element& in) {
  if (std::ranges::count(in.text, '*') > 1)
    throw error("InvalidRequest", in.name + " \"" + in.text + "\" can have one star at most.");
  return std::string(trimmed(in.text));
}

void add_to_rule(cors_rule& rule, const xml_element& in) {
  static const names methods = {"GET", "PUT", "POST", "DELETE", "HEAD"};
  const std::string text(trimmed(in.text));
  if (in.name == "ID") rule.set_id(in.text);
  if (in.name == "AllowedOrigin") rule.add_origins(starred(in));
  if (in.name == "AllowedHeader") rule.add_headers(starred(in));
  if (in.name == "AllowedMethod") {
    if (!contains(methods, text))
      throw error("InvalidRequest", "An AllowedMethod is GET, PUT, POST, DELETE or HEAD.");
    rule.add_methods(text);
  }
  if (in.name != "ExposeHeader") return;
  if (!http::token(text))
    throw error("InvalidRequest", "ExposeHeader \"" + text + "\" is no name of a header.");
  rule.add_exposed(text);
}

cors_rule read_cors_rule(const xml_element& in) {
  expect_children(in, {"ID", "MaxAgeSeconds"},
                  {"AllowedOrigin", "AllowedMethod", "AllowedHeader", "ExposeHeader"});
  cors_rule rule;
  for (const auto& child : in.children)
    add_to_rule(rule, child);
  if (rule.origins().empty() || rule.methods().empty())
    throw malformed_xml("A CORSRule needs an AllowedOrigin and an AllowedMethod.");
  if (const auto age = number_in(in, "MaxAgeSeconds")) {
    if (*age < 0 || *age > INT32_MAX) throw malformed_xml("MaxAgeSeconds is out of range.");
    rule.set_max_age_s(static_cast<std::uint32_t>(*age));
  }
  return rule;
}

bool fits_star(std::string_view pattern, std::string_view text) {
  const auto star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  return text.size() >= pattern.size() - 1 && text.starts_with(pattern.substr(0, star)) &&
         text.ends_with(pattern.substr(star + 1));
}

bool allows_headers(const cors_rule& rule, const std::vector<std::string>& asked) {
  return std::ranges::all_of(asked, [&](const std::string& name) {
    return std::any_of(rule.headers().begin(), rule.headers().end(),
                       [&](const std::string& one) { return fits_star(lower(one), name); });
  });
}

std::vector<http::header> granted(const cors_rule& rule, std::string_view origin,
                                  const std::vector<std::string>& asked) {
  const auto list = [](const auto& all) { return fmt::format("{}", fmt::join(all, ", ")); };
  std::vector<http::header> out{{"Access-Control-Allow-Origin", std::string(origin)},
                                {"Access-Control-Allow-Methods", list(rule.methods())}};
  if (origin != "*") out.push_back({"Access-Control-Allow-Credentials", "true"});
  if (!asked.empty()) out.push_back({"Access-Control-Allow-Headers", list(asked)});
  if (!rule.exposed().empty())
    out.push_back({"Access-Control-Expose-Headers", list(rule.exposed())});
  if (rule.has_max_age_s())
    out.push_back({"Access-Control-Max-Age", std::to_string(rule.max_age_s())});
  return out;
}

}  // namespace

v1::CorsRules read_cors(const xml_element& configuration) {
  expect_children(configuration, {}, {"CORSRule"});
  if (configuration.children.empty() || configuration.children.size() > cors_rules_max)
    throw malformed_xml("Give 1 to 100 elements CORSRule.");
  v1::CorsRules all;
  for (const auto& rule : configuration.children)
    *all.add_rules() = read_cors_rule(rule);
  return all;
}

v1::CorsRules cors_for(const std::vector<std::string>& origins) {
  v1::CorsRules all;
  if (origins.empty()) return all;
  auto& rule = *all.add_rules();
  rule.mutable_origins()->Add(origins.begin(), origins.end());
  for (const auto* method : {"GET", "HEAD", "PUT", "POST", "DELETE"})
    rule.add_methods(method);
  rule.add_headers("*");
  for (const auto* header :
       {"Accept-Ranges", "Content-Disposition", "Content-Encoding", "Content-Range", "Date", "ETag",
        "x-amz-request-id", "x-amz-version-id"})
    rule.add_exposed(header);
  return all;
}

void write_cors(xml_writer& xml, const v1::CorsRules& all) {
  const auto write_each = [&](std::string_view name, const auto& texts) {
    for (const auto& text : texts)
      xml.text(name, text);
  };
  for (const auto& rule : all.rules()) {
    xml.open("CORSRule");
    if (!rule.id().empty()) xml.text("ID", rule.id());
    write_each("AllowedHeader", rule.headers());
    write_each("AllowedMethod", rule.methods());
    write_each("AllowedOrigin", rule.origins());
    write_each("ExposeHeader", rule.exposed());
    if (rule.has_max_age_s()) xml.number("MaxAgeSeconds", rule.max_age_s());
    xml.close();
  }
}

std::vector<http::header> cors_headers(const v1::CorsRules& all, const http::request& request) {
  const auto origin = header_text(request, "origin");
  auto method = header_text(request, "access-control-request-method");
  if (method.empty()) method = request.method;
  const auto asked =
      items_of(lower(find_list(request, "access-control-request-headers").value_or("")));
  for (const auto& rule : all.rules()) {
    const auto& [origins, methods] = std::tie(rule.origins(), rule.methods());
    const auto fitting = std::find_if(origins.begin(), origins.end(),
                                      [&](const auto& one) { return fits_star(one, origin); });
    if (fitting != origins.end() &&
        std::find(methods.begin(), methods.end(), method) != methods.end() &&
        allows_headers(rule, asked))
      return granted(rule, *fitting == "*" ? std::string_view("*") : origin, asked);
  }
  return {};
}

http::header cors_vary() {
  return {"Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method"};
}

}  // namespace dunlin::s3
