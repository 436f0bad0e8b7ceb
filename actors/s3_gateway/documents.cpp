#include "actors/s3_gateway/documents.hpp"

#include "actors/s3_gateway/body.hpp"

#include <utility>

namespace dunlin::s3 {

task<xml_element> read_body_as(context& c, std::string_view root, std::size_t bytes_max) {
  const auto body = co_await read_all(c, bytes_max);
  auto document = read_xml(body, root, bytes_max);
  if (!document) throw error("MalformedXML");
  co_return std::move(*document);
}

failure malformed_xml(const std::string& why) { return error("MalformedXML", why); }

void expect_children(const xml_element& in, const names& once, const names& often) {
  // <Filter>logs/</Filter> is no filter of everything.
  if (in.text.find_first_not_of(" \t\r\n") != std::string::npos)
    throw malformed_xml(in.name + " holds elements, not text.");
  names seen;
  for (const auto& child : in.children) {
    if (contains(often, child.name)) continue;
    if (!contains(once, child.name))
      throw malformed_xml(in.name + " takes no element " + child.name + ".");
    if (contains(seen, child.name))
      throw malformed_xml(in.name + " takes one " + child.name + ", not several.");
    seen.push_back(child.name);
  }
}

const xml_element& child_of(const xml_element& in, std::string_view name) {
  const auto* found = in.child(name);
  if (!found) throw malformed_xml(in.name + " needs the element " + std::string(name) + ".");
  return *found;
}

std::optional<std::int64_t> number_in(const xml_element& in, std::string_view name) {
  if (!in.child(name)) return {};
  const auto text = trimmed(in.text_of(name));
  const bool negative = text.starts_with('-');
  const auto number = parse_number(text.substr(negative ? 1 : 0), INT64_MAX);
  if (!number) throw malformed_xml(std::string(name) + " must be a whole number.");
  return static_cast<std::int64_t>(*number) * (negative ? -1 : 1);
}

std::optional<bool> truth_in(const xml_element& in, std::string_view name) {
  if (!in.child(name)) return {};
  const auto text = lower(trimmed(in.text_of(name)));
  if (text != "true" && text != "false")
    throw malformed_xml(std::string(name) + " must be true or false.");
  return text == "true";
}

}  // namespace dunlin::s3
