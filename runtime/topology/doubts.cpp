#include "runtime/topology/doubts.hpp"

#include <fmt/format.h>

#include <map>

namespace dunlin::topology {

/// In lower case, without blanks and dashes.
static std::string plain(const std::string& rack) {
  std::string made;
  for (const auto c : rack)
    if (c != ' ' && c != '\t' && c != '-' && c != '_')
      made.push_back(c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c);
  return made;
}

std::vector<std::string> doubts(const cluster& of) {
  std::vector<std::string> sentences;
  std::map<std::string, const node*> first;
  for (const auto& one : of.nodes) {
    const auto [known, fresh] = first.emplace(plain(one.rack), &one);
    if (fresh || known->second->rack == one.rack) continue;
    sentences.push_back(fmt::format(
        "the racks '{}' of {} and '{}' of {} count as two; if they are one, write them alike",
        known->second->rack, known->second->name, one.rack, one.name));
  }
  if (of.options.lifecycle_day != settings{}.lifecycle_day)
    sentences.emplace_back(
        "s3.lifecycle_day makes lifecycle rules delete objects early; set it only in test "
        "clusters");
  return sentences;
}

}  // namespace dunlin::topology
