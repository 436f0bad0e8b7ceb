#include "runtime/topology/identity_keys.hpp"

namespace dunlin::topology {

static constexpr std::size_t principal_ids_max = 258;

bool read_path(table_reader& from, const std::string& key, const std::string& folder,
               std::string& into) {
  if (!from.text(key, into)) return false;
  into = absolute_path(folder, into);
  return true;
}

void read_nfs_security(table_reader& nfs, const std::string& folder, nfs_settings& into) {
  const auto certified = read_path(nfs, "certificate", folder, into.certificate);
  if (certified != read_path(nfs, "key", folder, into.key))
    nfs.refuse(certified ? "certificate" : "key", "is not enough for TLS",
               "give certificate and key under [nfs], or neither");
  read_path(nfs, "keytab", folder, into.keytab);
  const auto* principals = nfs.take("principals", toml::node_type::table, "[nfs.principals]");
  if (!principals) return;
  for (const auto& [name, value] : *principals->as_table()) {
    auto& ids = into.principals[std::string(name.str())];
    const auto* list = value.as_array();
    for (std::size_t i = 0; list && i < std::min(list->size(), principal_ids_max); ++i)
      if (const auto id = (*list)[i].value<std::uint32_t>(); id && (*list)[i].is_integer())
        ids.push_back(*id);
    if (!list || ids.size() < 2 || ids.size() != list->size() ||
        name.str().find('@') == std::string_view::npos)
      nfs.refuse("principals", fmt::format("has a wrong entry {:?}", name.str()),
                 R"(write "name@REALM" = [uid, gid], with at most 256 further groups)");
  }
}

}  // namespace dunlin::topology
