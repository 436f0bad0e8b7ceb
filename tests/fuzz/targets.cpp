#include "tests/fuzz/targets.hpp"

#include "runtime/http/text.hpp"

#include <pugixml.hpp>

#include <array>

namespace dunlin::fuzz {

std::span<const target> targets() {
  static constexpr std::array all{target{"chunks", fuzz_chunks},       target{"form", fuzz_form},
                                  target{"http", fuzz_http},           target{"nfs", fuzz_nfs},
                                  target{"policy", fuzz_policy},       target{"query", fuzz_query},
                                  target{"signature", fuzz_signature}, target{"xml", fuzz_xml}};
  return all;
}

std::string_view take_until(std::string_view& text, std::string_view mark) {
  const auto before = text.substr(0, text.find(mark));
  text.remove_prefix(std::min(before.size() + mark.size(), text.size()));
  return before;
}

std::size_t piece_size(std::string_view input) { return 1 + input.size() % 7 + input.size() / 64; }

void expect_s3s_words(const s3::test::seen& got, std::string_view method) {
  DUNLIN_ASSERT(!got.cut);
  DUNLIN_ASSERT(got.status >= 200 && (got.status < 500 || got.status == 501));
  for (const auto& header : got.headers)
    DUNLIN_ASSERT(http::token(header.name) && s3::fits_a_header(header.value));
  if (method == "HEAD") {
    DUNLIN_ASSERT(got.body.empty());
    return;
  }
  DUNLIN_ASSERT(got.body.size() == got.content_length);
  if (got.status < 400) return;
  pugi::xml_document error;
  DUNLIN_ASSERT(!got.code().empty() && error.load_buffer(got.body.data(), got.body.size()));
}

}  // namespace dunlin::fuzz
