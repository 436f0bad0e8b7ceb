#include "runtime/observe/notices.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

void notices::post(const std::string& about, weight how, std::string text) {
  const auto lock = std::scoped_lock{guard_};
  posted_.insert_or_assign(about, notice{how, std::move(text)});
}

void notices::withdraw(const std::string& about) {
  const auto lock = std::scoped_lock{guard_};
  posted_.erase(about);
}

std::vector<std::string> notices::all(weight how) const {
  std::vector<std::string> texts;
  for (auto& one : named(how))
    texts.push_back(std::move(one.text));
  return texts;
}

std::vector<notices::named_text> notices::named(weight how) const {
  const auto lock = std::scoped_lock{guard_};
  std::vector<named_text> found;
  for (const auto& [about, one] : posted_)
    if (one.how == how && std::ranges::count(found, one.text, &named_text::text) == 0)
      found.push_back({about, one.text});
  return found;
}

}  // namespace dunlin
