/// TEXT as editors save it and as people paste it. Every reader of a text file begins here.
#pragma once

#include <iconv.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::plain_text {

inline constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

/// Returns UTF-8 without a byte order mark. UTF-16 is known by its mark, and all other bytes stay
/// as they are. Returns nothing for broken UTF-16.
inline std::optional<std::string> decoded(std::string bytes) {
  if (bytes.starts_with(byte_order_mark)) return bytes.substr(byte_order_mark.size());
  if (!bytes.starts_with("\xff\xfe") && !bytes.starts_with("\xfe\xff")) return bytes;
  auto* const opened = ::iconv_open("UTF-8", bytes.front() == '\xff' ? "UTF-16LE" : "UTF-16BE");
  if (opened == reinterpret_cast<iconv_t>(-1)) return {};
  const std::unique_ptr<void, int (*)(iconv_t)> converter{opened, ::iconv_close};
  std::string made(bytes.size() * 3 / 2, '\0');  // three bytes for two at most
  auto *in = bytes.data() + 2, *out = made.data();
  auto left = bytes.size() - 2, room = made.size();
  if (::iconv(converter.get(), &in, &left, &out, &room) == static_cast<std::size_t>(-1)) return {};
  made.resize(made.size() - room);
  return made;
}

/// Returns the decoded text, or nothing if the file cannot be read or has more than `bytes_max`.
inline std::optional<std::string> read_file(const std::string& path, std::size_t bytes_max) {
  std::ifstream in{path, std::ios::binary};
  if (!in) return {};
  std::string bytes(bytes_max + 1, '\0');
  bytes.resize(static_cast<std::size_t>(in.read(bytes.data(), std::ssize(bytes)).gcount()));
  if (in.bad() || bytes.size() > bytes_max) return {};
  return decoded(std::move(bytes));
}

/// White space, and what looks like it in text from a web page: the no-break space, its narrow
/// form, the zero-width space and a stray byte order mark.
inline constexpr std::array<std::string_view, 8> blanks{
    " ", "\t", "\r", "\n", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x8b", byte_order_mark};

inline std::string_view trimmed(std::string_view text) {
  for (auto before = text.size() + 1; text.size() < before;) {
    before = text.size();
    for (const auto blank : blanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

}  // namespace dunlin::plain_text
