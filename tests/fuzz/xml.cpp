// The name of a root element, a blank, the sub-resource that takes it, a line feed, a document.
// Texts that are read can be written and read again, and a setting that is taken is told so that it
// is taken again, unchanged: tools compare what they read with what they have sent.
#include "actors/s3_gateway/xml.hpp"

#include "tests/fuzz/targets.hpp"

#include <array>

namespace dunlin::fuzz {

static void expect_texts_to_return(const s3::xml_element& in) {
  s3::xml_writer xml;
  xml.text("a", in.text);
  const auto again = s3::read_xml(xml.take(), "a");
  DUNLIN_ASSERT(again && again->text == in.text);
  for (const auto& child : in.children)
    expect_texts_to_return(child);
}

static bool is_kept(const std::string& target, const std::string& document) {
  s3::test::cluster world;
  s3::test::client root(world);
  root.put("/bucket", "", {{"x-amz-bucket-object-lock-enabled", "true"}});
  if (target.starts_with("/bucket/k")) root.put("/bucket/k");
  const auto put = root.put(target, document);
  expect_s3s_words(put, "PUT");
  if (put.status >= 300) return false;
  const auto told = root.get(target);
  expect_s3s_words(told, "GET");
  if (told.status == 404) return true;  // an empty one has taken it away
  DUNLIN_ASSERT(root.put(target, told.body).status == put.status);
  DUNLIN_ASSERT(root.get(target).body == told.body);
  return true;
}

bool fuzz_xml(std::string_view input) {
  static constexpr auto settings = std::to_array<std::string_view>(
      {"?acl", "?cors", "?encryption", "?lifecycle", "?object-lock", "?ownershipControls",
       "?publicAccessBlock", "?tagging", "?versioning", "/k?legal-hold", "/k?retention",
       "/k?tagging"});
  const auto root = take_until(input, " ");
  const auto setting = take_until(input, "\n");
  const std::string document(input);
  const auto read = s3::read_xml(document, root);
  if (!read) return false;
  expect_texts_to_return(*read);
  return std::ranges::count(settings, setting) > 0 &&
         is_kept("/bucket" + std::string(setting), document);
}

}  // namespace dunlin::fuzz
