#include "runtime/topology/class_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "messages/set_id.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::topology {

bool read_code(std::string_view text, class_settings& into) {
  const auto read = [](std::string_view digits, std::uint32_t& number) {
    const auto done = std::from_chars(digits.begin(), digits.end(), number);
    return done.ec == std::errc() && done.ptr == digits.end();
  };
  const auto plus = text.find('+');
  return plus != std::string_view::npos && read(text.substr(0, plus), into.data) &&
         read(text.substr(plus + 1), into.parity);
}

std::string flaw_of_labels(const std::vector<std::string>& labels) {
  const auto is_label = [](const std::string& one) {
    return !one.empty() && one.size() <= 63 && std::ranges::all_of(one, [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '=';
    });
  };
  if (labels.size() <= 16 && std::ranges::all_of(labels, is_label)) return {};
  return "give at most 16 labels, each of 1 to 63 letters, digits and - _ . =";
}

std::string flaw_of_class_name(const std::string& name) {
  if (name == "base" || name == "default") return "the names base and default are reserved";
  return good_name(name) ? "" : "a name has 1 to 63 lower-case letters, digits and inner dashes";
}

std::string flaw_of(const class_settings& one) {
  if (auto flaw = flaw_of_class_name(one.name); !flaw.empty()) return flaw;
  const auto is_coded = one.data > 0 || one.parity > 0;
  if (is_coded == (one.copies > 0)) return "give either copies or a code, such as 4+2";
  if (one.copies > 9) return "a class has 1 to 9 copies";
  if (is_coded && (one.data < 2 || one.data > 16 || one.parity < 1 || one.parity > 8))
    return "a code has 2 to 16 data fragments and 1 to 8 parity fragments";
  if (one.domain != "host" && one.domain != "rack" && one.domain != "zone")
    return "the domain is host, rack or zone";
  // A limit of all fragments says that the code protects only against the loss of nodes.
  const auto is_unlimited = is_coded && one.per_domain == one.data + one.parity;
  if (const auto most = is_coded ? one.parity : std::max(one.copies - 1, 1U);
      !is_unlimited && (one.per_domain < 1 || one.per_domain > most))
    return fmt::format("put 1 to {0} in each {1}, or the loss of one {1} loses data", most,
                       one.domain);
  if (one.sets < 1 || one.sets > classes::sets_max)
    return fmt::format("a class has 1 to {} sets", classes::sets_max);
  return flaw_of_labels(one.labels);
}

}  // namespace dunlin::topology
