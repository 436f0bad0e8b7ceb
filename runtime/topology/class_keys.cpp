#include "runtime/topology/class_keys.hpp"

#include <fmt/format.h>

#include "messages/set_id.hpp"
#include "runtime/topology/class_rules.hpp"

namespace dunlin::topology {

static class_settings read_class(table_reader& from) {
  class_settings to;
  from.text("name", to.name);
  from.number("copies", to.copies, 0, 9);
  from.text("domain", to.domain);
  from.number("per_domain", to.per_domain, 1, 8);
  from.texts("labels", to.labels);
  from.number("sets", to.sets, 1, classes::sets_max);
  from.flag("default", to.is_default);
  if (std::string code; from.text("code", code) && !read_code(code, to))
    from.refuse("code", "is not a code", R"(write for example "4+2")");
  else if (auto flaw = flaw_of(to); !flaw.empty())
    from.refuse("name", fmt::format("{:?} does not define a valid class", to.name),
                std::move(flaw));
  return to;
}

std::vector<class_settings> read_classes(table_reader& root) {
  std::vector<class_settings> all;
  root.each_table("class", classes::classes_max, [&](table_reader& from) {
    const auto& one = all.emplace_back(read_class(from));
    if (std::ranges::count(all, one.name, &class_settings::name) > 1)
      from.refuse("name", "is used twice", "give each class a name of its own");
    if (one.is_default && std::ranges::count_if(all, &class_settings::is_default) > 1)
      from.refuse("default", "is true for two classes", "choose one");
  });
  return all;
}

}  // namespace dunlin::topology
