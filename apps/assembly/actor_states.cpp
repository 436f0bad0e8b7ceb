#include "apps/assembly/actor_states.hpp"

#include "messages/audit/desk.hpp"
#include "messages/backup_job/desk.hpp"
#include "messages/classes/manager.hpp"
#include "messages/cluster_settings/desk.hpp"
#include "messages/damage/desk.hpp"
#include "messages/events/desk.hpp"
#include "messages/files/manager.hpp"
#include "messages/kms/desk.hpp"
#include "messages/layout.hpp"
#include "messages/replication/desk.hpp"
#include "messages/sealing/desk.hpp"
#include "messages/secrets/keeper.hpp"
#include "messages/tenants/desk.hpp"

#include <algorithm>
#include <cstdlib>
#include <sstream>

namespace dunlin::assembly {

namespace {

constexpr int actor_figures_max = 200;

/// An empty order is what the GET of the actor's admin route sends, and only reads.
template <class Order, class Report>
void ask_for_report(const inspection::question& it) {
  using desk = caf::typed_actor<typename caf::replies_to<Order>::template with<Report>>;
  ask(
      it.self, caf::actor_cast<desk>(it.to), inspection::ask_timeout, Order(),
      [done = it.done](const Report& report) { done(&report); }, it.failed);
}

const std::map<std::string, void (*)(const inspection::question&)> reports_by_kind{
    {"auditor", ask_for_report<audit::AuditOrder, audit::AuditReport>},
    {"backup_scheduler", ask_for_report<backup_job::Order, backup_job::Report>},
    {"class_manager", ask_for_report<classes::ClassOrder, classes::ClassReport>},
    {"event_desk", ask_for_report<events::TargetOrder, events::TargetReport>},
    {"file_manager", ask_for_report<files::BucketOrder, files::BucketReport>},
    {"key_manager", ask_for_report<kms::KeyOrder, kms::KeyReport>},
    {"replicator", ask_for_report<replication::ReplicationOrder, replication::ReplicationReport>},
    {"scrub_manager", ask_for_report<damage::DamageOrder, damage::DamageReport>},
    {"sealing_manager", ask_for_report<sealing::SealingOrder, sealing::SealingReport>},
    {"secret_keeper", ask_for_report<secrets::SecretOrder, secrets::SecretReport>},
    {"settings", ask_for_report<cluster_settings::SettingsOrder, cluster_settings::SettingsReport>},
    {"steward", ask_for_report<v1::LayoutOrder, v1::LayoutReport>},
    {"tenant_manager", ask_for_report<tenants::TenantOrder, tenants::TenantReport>},
};

/// A series belongs to a kind of actor if its line has one of these texts.
const std::map<std::string, std::vector<std::string_view>> figures_by_kind{
    {"access_node", {"dunlin_http_", "dunlin_s3_requests_", "dunlin_s3_errors_"}},
    {"applier", {R"("apply_declarations")"}},
    {"bulk_watch", {"dunlin_direct_pages_"}},
    {"carrier", {R"("carry_pages")"}},
    {"collector",
     {"dunlin_collector_", R"("collect_garbage")", R"("sweep_orphans")", R"("expire")",
      R"("resume_deletions")"}},
    {"coordinator", {"dunlin_coordinator_", "dunlin_coding_", "dunlin_direct_pages_"}},
    {"courier", {"dunlin_events_"}},
    {"extent_reader", {"dunlin_disk_", "dunlin_storage_congested_", "dunlin_storage_damaged_"}},
    {"extent_writer", {"dunlin_disk_", "dunlin_storage_disk_", "dunlin_storage_full"}},
    {"folder_keeper", {"dunlin_node_folder_"}},
    {"heartbeat_merger", {"dunlin_partition_resting_"}},
    {"lease_confirmer", {"dunlin_partition_lease"}},
    {"lease_holder", {"dunlin_lease_"}},
    {"log_writer", {"dunlin_disk_"}},
    {"md5_hasher", {"dunlin_s3_hashed_"}},
    {"nfs_gateway", {"dunlin_nfs_"}},
    {"page_link", {"dunlin_direct_pages_"}},
    {"page_router", {"dunlin_storage_disk_"}},
    {"page_server", {"dunlin_direct_pages_"}},
    {"repair", {"dunlin_storage_missing_", "dunlin_storage_repairs_"}},
    {"sha256_hasher", {"dunlin_s3_hashed_"}},
    {"size_manager", {R"("export_sizes")", R"("share_quotas")"}},
    {"state_keeper", {"dunlin_partition_verifications_", "dunlin_partition_damage"}},
    {"store_link", {"dunlin_store_"}},
    {"walk_manager", {R"("walk_buckets")"}},
    {"warden", {"dunlin_moves_"}},
    {"watch_desk", {"dunlin_watch_"}},
};

void add_figures(v1::ActorStatus& to, const metrics& counts,
                 const std::vector<std::string_view>& marks) {
  std::istringstream text(counts.text());
  for (std::string line; to.figures_size() < actor_figures_max && std::getline(text, line);) {
    if (!line.starts_with("dunlin_") || line.contains("_bucket{") ||
        std::ranges::none_of(marks, [&](auto mark) { return line.contains(mark); }))
      continue;
    auto& figure = *to.add_figures();
    const auto begin = line.find('_') + 1, end = line.rfind(' ');
    figure.set_name(line.substr(begin, end - begin));
    figure.set_value(std::strtod(line.c_str() + end, nullptr));
  }
}

}  // namespace

inspection::named_actor with_state(const std::string& kind, caf::actor_addr address,
                                   const metrics& counts) {
  auto messages = std::make_shared<inspection::message_table>(*inspection::common_messages());
  auto& state = (*messages)["GetState"] = messages->at("GetActorStatus");
  if (reports_by_kind.contains(kind)) state = reports_by_kind.at(kind);
  if (figures_by_kind.contains(kind))
    state = [ask_status = state, &counts,
             &marks = figures_by_kind.at(kind)](inspection::question it) {
      it.done = [done = it.done, &counts, &marks](const google::protobuf::Message* reply) {
        v1::ActorStatus status;
        status.CopyFrom(*reply);
        add_figures(status, counts, marks);
        done(&status);
      };
      ask_status(it);
    };
  return {std::move(address), "GetState", std::move(messages)};
}

}  // namespace dunlin::assembly
