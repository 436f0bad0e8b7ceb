/// FUZZ TARGETS: each gives any bytes to parsers of ours, and asserts what must hold whatever they
/// are. Each answers whether the input was taken, so that a test sees that it gets past the first
/// refusal. The file of each says what its input is.
#pragma once

#include "actors/s3_gateway/error.hpp"
#include "tests/unit/s3_gateway/fake_world.hpp"

#include <span>
#include <string>
#include <string_view>

namespace dunlin::fuzz {

struct target {
  std::string_view name;  ///< also of its file in corpus/
  bool (*run)(std::string_view input);
};
std::span<const target> targets();

bool fuzz_chunks(std::string_view input);
bool fuzz_form(std::string_view input);
bool fuzz_http(std::string_view input);
bool fuzz_nfs(std::string_view input);
bool fuzz_policy(std::string_view input);
bool fuzz_query(std::string_view input);
bool fuzz_signature(std::string_view input);
bool fuzz_xml(std::string_view input);

// ---- what they share ----

/// What stands before the first `mark`, or all; both are taken off `text`.
std::string_view take_until(std::string_view& text, std::string_view mark);

/// Of the pieces in which an input is fed a second time; small, and decided by the input.
std::size_t piece_size(std::string_view input);

/// An answer that S3 could give, and that blames the server for nothing.
void expect_s3s_words(const s3::test::seen& got, std::string_view method);

}  // namespace dunlin::fuzz
