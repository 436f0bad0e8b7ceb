#include "actors/s3_gateway/tags.hpp"

#include "actors/s3_gateway/documents.hpp"

#include <algorithm>
#include <cctype>

namespace dunlin::s3 {

static constexpr std::ptrdiff_t tag_key_letters_max = 128;
static constexpr std::ptrdiff_t tag_value_letters_max = 256;

static bool fits_a_tag(std::string_view text, std::ptrdiff_t letters_max) {
  const auto allowed = [](unsigned char c) {
    return c > 0x7f || std::isalnum(c) != 0 ||
           std::string_view(" +-=._:/@").find(static_cast<char>(c)) != std::string_view::npos;
  };
  const auto letters = std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; });
  return valid_utf8(text) && letters <= letters_max && std::ranges::all_of(text, allowed);
}

static bool sort_finds_a_twin(stored_headers& tags) {
  std::sort(tags.begin(), tags.end(),
            [](const v1::Header& a, const v1::Header& b) { return a.name() < b.name(); });
  return std::adjacent_find(tags.begin(), tags.end(), [](const auto& a, const auto& b) {
           return a.name() == b.name();
         }) != tags.end();
}

void check_tags(stored_headers& tags, int most) {
  if (tags.size() > most)
    throw error("BadRequest", "Give at most " + std::to_string(most) + " tags.");
  for (const auto& tag : tags)
    if (tag.name().empty() || lower(tag.name()).starts_with("aws:") ||
        !fits_a_tag(tag.name(), tag_key_letters_max) ||
        !fits_a_tag(tag.value(), tag_value_letters_max))
      throw error(
          "InvalidTag",
          "Write tags in letters, digits, blanks and +-=._:/@: keys of 1 to 128 that do not "
          "begin with aws:, values of at most 256.");
  if (sort_finds_a_twin(tags)) throw error("InvalidTag", "Give each key of a tag once.");
}

v1::Header read_tag(const xml_element& tag) {
  expect_children(tag, {"Key", "Value"});
  v1::Header out;
  out.set_name(child_of(tag, "Key").text);
  out.set_value(child_of(tag, "Value").text);
  return out;
}

stored_headers read_tags(const xml_element& set, int most) {
  expect_children(set, {}, {"Tag"});
  stored_headers tags;
  for (const auto& tag : set.children)
    *tags.Add() = read_tag(tag);
  check_tags(tags, most);
  return tags;
}

stored_headers tags_in(const http::request& request) {
  stored_headers tags;
  const auto text = header_text(request, "x-amz-tagging");
  if (text.empty()) return tags;
  const auto wrong =
      error("InvalidArgument", "Write x-amz-tagging as key=value&…, URL-encoded, each key once.");
  try {
    for (auto& [name, value] : parse_parameters(text)) {
      auto& tag = *tags.Add();
      tag.set_name(std::move(name));
      tag.set_value(std::move(value));
    }
  } catch (const failure&) {
    throw wrong;
  }
  if (sort_finds_a_twin(tags)) throw wrong;
  check_tags(tags, object_tags_max);
  return tags;
}

std::string tagging_header(const stored_headers& tags) {
  std::string text;
  for (const auto& tag : tags)
    text += (text.empty() ? "" : "&") + percent_encode(tag.name(), false) + "=" +
            percent_encode(tag.value(), false);
  return text;
}

void write_tags(xml_writer& xml, const stored_headers& tags) {
  for (const auto& tag : tags) {
    xml.open("Tag");
    xml.text("Key", tag.name());
    xml.text("Value", tag.value());
    xml.close();
  }
}

}  // namespace dunlin::s3
