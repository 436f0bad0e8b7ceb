#include "apps/backup/saved_settings.hpp"

#include "apps/backup/calls.hpp"
#include "messages/classes/classes.hpp"
#include "messages/replication/rules.hpp"

namespace dunlin::backup {

/// No module may use this number.
static constexpr std::uint32_t settings_table = 41;

replication::RootReply read_replication(surroundings& in) {
  replication::RootReply all, page;
  do {
    replication::RootQuery query;
    query.set_list_after(page.next_after());
    const auto reply = ask(in, to_partition(0), replication::root_protocol.query("", "", query));
    if (reply.status() != status::OK || !page.ParseFromString(reply.payload()))
      throw std::runtime_error{"the cluster does not list its standbys"};
    all.MergeFrom(page);
  } while (!page.next_after().empty());
  return all;
}

v1::SavedSettings settings_to_save(const v1::ClusterMap& map, const replication::RootReply& links,
                                   const v1::History& history) {
  v1::SavedSettings made;
  for (const auto& one : map.classes().all())
    if (one.state() == v1::StorageClass::ACTIVE) *made.add_classes() = one;
  if (const auto* chosen = classes::find_class(map, map.classes().default_id()))
    made.set_default_class(chosen->name());
  for (const auto& one : map.classes().tiers()) {
    auto& tier = *made.add_tiers();
    tier.set_storage_class(one.storage_class());
    tier.set_class_name(one.class_name());
  }
  for (const auto& one : links.stores()) {
    auto& destination = *made.add_destinations();
    destination.set_name(one.name());
    destination.set_url(one.at().url());
  }
  made.set_history_ms(history.keep_ms());
  return made;
}

v1::SavedRows as_rows(const v1::SavedSettings& settings) {
  v1::SavedRows rows;
  auto& saved = *rows.add_versions();
  // An earlier release prints the key in its error.
  saved.set_key("classes, stores and history, which need dunlin 18 or later");
  saved.mutable_row()->set_table(settings_table);
  saved.mutable_row()->mutable_record()->set_payload(settings.SerializeAsString());
  return rows;
}

bool is_settings_row(const v1::SavedVersion& row) { return row.row().table() == settings_table; }

v1::SavedSettings saved_settings(const archive& from, const v1::SavedCluster& saved) {
  v1::SavedSettings settings;
  if (saved.identities().empty()) return settings;
  const auto first = from.rows(saved.identities(0));
  for (const auto& one : first.versions())
    if (is_settings_row(one) && !settings.ParseFromString(one.row().record().payload()))
      throw damage{saved.identities(0) + " of the archive cannot be understood"};
  return settings;
}

}  // namespace dunlin::backup
