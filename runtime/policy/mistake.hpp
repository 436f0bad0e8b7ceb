/// MISTAKE: what ends the reading of a document. Thrown and caught inside this folder.
#pragma once

#include <fmt/format.h>

#include <string>
#include <utility>

namespace dunlin::policy {

struct mistake {
  std::string what;
};

template <class... Values>
[[noreturn]] void wrong(fmt::format_string<Values...> format, Values&&... values) {
  throw mistake{fmt::format(format, std::forward<Values>(values)...)};
}

}  // namespace dunlin::policy
