#include "apps/admin/admin.hpp"

#include "apps/admin/admin_backup.hpp"
#include "apps/admin/handlers.hpp"
#include "messages/audit/desk.hpp"
#include "messages/backup_job/desk.hpp"
#include "messages/classes/manager.hpp"
#include "messages/cluster_settings/desk.hpp"
#include "messages/damage/desk.hpp"
#include "messages/events/desk.hpp"
#include "messages/files/manager.hpp"
#include "messages/kms/desk.hpp"
#include "messages/recovery.hpp"
#include "messages/replication/desk.hpp"
#include "messages/sealing/desk.hpp"
#include "messages/secrets/keeper.hpp"
#include "messages/sizes/manager.hpp"
#include "messages/tenants/desk.hpp"

namespace dunlin::assembly {

std::vector<admin_route>& admin_routes() {
  using enum admin_token;
  using call = const admin_call&;
  static std::vector<admin_route> all{
      {"GET", "/health/live", none, "Answers 200 while the process runs.",
       [](call c) {
         const auto asks_name = c.exchange->request().target.ends_with("?name");
         respond(c.exchange, 200, "text/plain",
                 asks_name ? "node " + c.options.fixed.name() + "\n" : "live\n");
       }},
      {"GET", "/health/ready", none, "Answers 200 if the node is ready, and otherwise 503.",
       show_ready},
      in_console(
          {"GET", "/status", reading, "Returns the node's status as a `NodeStatus`.", show_status}),
      in_console({"GET", "/coherence", reading,
                  "Returns the state of caches and queue as a `CoherenceStatus`.", show_coherence}),
      {"GET", "/v1/can-stop/", reading,
       "Answers 200 if the cluster can spare this node, or the node `NAME`, and otherwise 503.",
       show_can_stop},
      {"GET", "/metrics", monitoring, "Returns the metrics as Prometheus text.", show_metrics},
      {"GET", "/faults", reading, "Returns how many cache updates the node loses on purpose.",
       show_faults},
      {"POST", "/faults", admin, "Sets `cache_update_loss` until the node stops.", set_faults},
      in_console(
          {"POST", "/cache", admin,
           "Changes or empties near caches. It takes a `CacheRequest` and returns a `CacheChange`.",
           change_near_caches}),
      in_console({"GET", "/balance", reading,
                  "Returns how connections are placed, as a `BalanceStatus`.", show_balance}),
      in_console({"POST", "/balance", admin,
                  "Changes the cluster's balancing settings. It takes a `BalanceRequest` and "
                  "returns a `BalanceChange`.",
                  change_balance}),
      in_console(route<cluster_settings::SettingsOrder, cluster_settings::SettingsReport,
                       cluster_settings::desk_actor>("GET", "/v1/settings", reading,
                                                     cluster_settings::desk_role,
                                                     "Lists the cluster's settings.")),
      in_console({"POST", "/v1/settings", admin,
                  "Changes the cluster's settings. It takes a `SettingsOrder` and returns a "
                  "`SettingsReport`.",
                  change_settings, route_style::self_served}),
      in_console({"GET", "/setting-keys", reading,
                  "Lists the keys of the cluster's settings, with their values and defaults.",
                  show_setting_keys}),
      {"GET", "/nodes", reading, "Returns the topology in use as a `NodesStatus`.", show_nodes},
      {"POST", "/nodes", admin, "Lets an access node or balancer join.", admit_node},
      in_console({"POST", "/quota", reading,
                  "Shows a bucket's quota. The admin token may also set or remove it. It takes a "
                  "`QuotaRequest` and returns a `QuotaStatus`.",
                  serve_quota}),
      {"POST", "/duty", admin, "Marks a member as in service, draining or in maintenance.",
       serve_duty},
      in_console({"GET", "/region", reading, "Lists the regions.", serve_region}),
      in_console({"GET", "/region-probe/", reading,
                  "Calls the region `NAME`. The report has a refusal if that does not answer.",
                  probe_region}),
      {"POST", "/region", admin, "Carries out a `RegionOrder`.", serve_region},
      in_console({"GET", "/layout", reading,
                  "Returns members, partitions and moves as a `LayoutReport`.", serve_layout}),
      in_console({"POST", "/layout", admin, "Carries out a `LayoutOrder`.", serve_layout}),
      route<v1::RecoveryOrder, v1::RecoveryPlan, recovery_actor>(
          "POST", "/recover", admin, "recovery",
          "Plans or runs the recovery from a lost majority."),
      in_console(route<files::BucketOrder, files::BucketReport, files::manager_actor>(
          "POST", "/v1/buckets", admin, "file manager", "Carries out a `BucketOrder`.")),
      in_console(route<files::BucketOrder, files::BucketReport, files::manager_actor>(
          "GET", "/v1/buckets", reading, "file manager", "Lists the file buckets.")),
      in_console(route<classes::ClassOrder, classes::ClassReport, classes::manager_actor>(
          "POST", "/v1/classes", admin, "class manager",
          "Changes storage classes, stores and policies.")),
      in_console(route<classes::ClassOrder, classes::ClassReport, classes::manager_actor>(
          "GET", "/v1/classes", reading, "class manager", "Lists the storage classes.")),
      in_console(route<sizes::SizeRequest, sizes::SizeReport, sizes::manager_actor>(
          "POST", "/v1/sizes", reading, "size manager", "Reads the sizes of buckets.")),
      in_console(route<damage::DamageOrder, damage::DamageReport, damage::desk_actor>(
          "POST", "/v1/damage", admin, "scrub manager",
          "Starts a scrub, or lists, checks or accepts lost objects.")),
      in_console(route<damage::DamageOrder, damage::DamageReport, damage::desk_actor>(
          "GET", "/v1/damage", reading, "scrub manager",
          "Lists the scrubs and the first lost objects.")),
      in_console(route<audit::AuditOrder, audit::AuditReport, audit::desk_actor>(
          "GET", "/v1/audit", reading, "auditor", "Lists each node's audit spool and losses.")),
      in_console(route<audit::AuditOrder, audit::AuditReport, audit::desk_actor>(
          "POST", "/v1/audit", admin, "auditor", "Acknowledges lost audit records.")),
      in_console(route<audit::RecordQuery, audit::RecordPage, audit::desk_actor>(
          "POST", "/v1/audit/records", named, "auditor", "Finds audit records on all nodes.")),
      route<secrets::SecretOrder, secrets::SecretReport, secrets::keeper_actor>(
          "POST", "/v1/secrets", admin, secrets::keeper_role,
          "Renews the node's certificate, installs signed files, or ends its invitations."),
      route<secrets::SecretOrder, secrets::SecretReport, secrets::keeper_actor>(
          "GET", "/v1/secrets", reading, secrets::keeper_role,
          "Says whether the node waits for a certificate."),
      {"POST", "/v1/join", none,
       "Gives the cluster's secrets to a new node. It needs TLS, and the token of an open "
       "invitation.",
       redeem_invitation},
      in_console(route<backup_job::Order, backup_job::Report, backup_job::desk_actor>(
          "POST", "/v1/backups", admin, "backup scheduler", "Starts a scheduled backup now.")),
      in_console(route<backup_job::Order, backup_job::Report, backup_job::desk_actor>(
          "GET", "/v1/backups", reading, "backup scheduler",
          "Shows the schedule of backups and its last results.")),
      route<sealing::SealingOrder, sealing::SealingReport, sealing::desk_actor>(
          "POST", "/v1/sealing", admin, "sealing manager",
          "Counts or rewraps what older sealing keys protect."),
      in_console(route<sealing::SealingOrder, sealing::SealingReport, sealing::desk_actor>(
          "GET", "/v1/sealing", reading, "sealing manager",
          "Names the sealing keys of all nodes, and counts the sealed secrets.")),
      in_console(route<events::TargetOrder, events::TargetReport, events::desk_actor>(
          "POST", "/v1/events", admin, "event desk", "Tests or purges an event target.")),
      in_console(route<events::TargetOrder, events::TargetReport, events::desk_actor>(
          "GET", "/v1/events", reading, "event desk",
          "Lists the event targets with their backlogs.")),
      in_console(route<replication::ReplicationOrder, replication::ReplicationReport,
                       replication::desk_actor>(
          "POST", "/v1/replication", admin, "replicator",
          "Changes standbys, pins and the stores of replication rules.")),
      in_console(
          route<replication::ReplicationOrder, replication::ReplicationReport,
                replication::desk_actor>("GET", "/v1/replication", reading, "replicator",
                                         "Lists standbys and replication rules with their lag.")),
      in_console(route<tenants::TenantOrder, tenants::TenantReport, tenants::desk_actor>(
          "POST", "/v1/tenants", admin, "tenant manager",
          "Creates, changes and deletes tenants, and sets prices.")),
      in_console(route<kms::KeyOrder, kms::KeyReport, kms::desk_actor>(
          "POST", "/v1/kms", admin, "key manager",
          "Creates, disables, enables and rotates the keys of SSE-KMS.")),
      in_console({"GET", "/kms-keys/", reading,
                  "Lists the keys of SSE-KMS as a `KeyReport`. Append `TENANT/NEXT` for one "
                  "tenant or another page. A dash stands for all tenants.",
                  show_kms_keys}),
      {"POST", "/v1/accounts", admin,
       "Makes one IAM call, or looks for or deletes a bucket, as the root user of an account. It "
       "takes an `AccountOrder` and returns an `AccountReport`. Only access nodes serve it.",
       act_as_root},
      in_console({"GET", "/v1/operators", reading,
                  "Lists the operators and their tokens as an `OperatorReport`.", serve_operators}),
      in_console({"POST", "/v1/operators", reading,
                  "Carries out an `OperatorOrder`. A caller that only reads may change only its "
                  "own personal tokens.",
                  serve_operators}),
      in_console({"GET", "/tenants/", reading,
                  "Lists the tenants as a `TenantReport`. Append its `next` for another page.",
                  show_tenants}),
      in_console(
          {"GET", "/usage/", reading,
           "Returns the usage of `TENANT/FROM/TO/NEXT` as a `TenantReport`. A dash stands for a "
           "default.",
           show_tenants}),
      in_console(
          {"GET", "/protection/", reading,
           "Compares the data of `BUCKET` with its policy, as a `ClassReport`. `BUCKET/NEXT` is "
           "another page.",
           show_protection}),
      in_console({"GET", "/nfs-clients/", reading,
                  "Lists NFS clients as a `BucketReport`. Append its `next` for another page.",
                  show_nfs_clients}),
      in_console({"GET", "/nfs-locks/", reading,
                  "Lists the locks of `BUCKET` as a `BucketReport`. `BUCKET/NEXT` is another page.",
                  show_bucket_view}),
      in_console({"GET", "/file-transactions/", reading,
                  "Lists the open and recovered transactions of `BUCKET` in the same way.",
                  show_bucket_view}),
      in_console({"GET", "/file-graphs/", reading,
                  "Lists the arrays of the large directories of `BUCKET` in the same way.",
                  show_bucket_view}),
      in_console({"GET", "/file-proposals/", reading,
                  "Shows what the optimizer proposes for `BUCKET`.", show_bucket_view}),
      in_console({"GET", "/file-bucket/", reading,
                  "Describes the file bucket `BUCKET`, with its addresses.", show_bucket_view}),
      in_console({"GET", "/file-snapshots/", reading,
                  "Lists the snapshots and schedules of `BUCKET`.", show_bucket_view}),
      in_console({"GET", "/file-quotas/", reading,
                  "Lists the directory quotas of `BUCKET`. `BUCKET/NEXT` is another page.",
                  show_bucket_view}),
      in_console({"GET", "/actors/", reading,
                  "Lists the named actors, or returns the state of `NAME` as text.", show_actors}),
      in_console(
          {"GET", "/requests/", reading,
           "Lists the last 100 requests, the last `slow` or `failed` ones, or the steps of `ID`.",
           show_requests}),
      in_console({"GET", "/v1/jobs", reading, "Lists the node's background jobs as a `JobReport`.",
                  show_jobs}),
      in_console({"GET", "/v1/clock", reading,
                  "Lists the partitions that doubt their time as a `ClockReport`.", show_clock}),
      {"POST", "/v1/clock/accept", admin,
       "Accepts the time after a jump. It takes a `ClockOrder` and returns a `ClockReport`.",
       accept_clock},
      in_console({"GET", "/traffic", reading,
                  "Returns how many S3 and NFS requests the node has served and failed.",
                  show_traffic}),
      in_console({"GET", "/v1/history", reading,
                  "Returns the node's [traffic of the last hour](../console.md#the-history), and "
                  "how fast its disks fill.",
                  show_history}),
      in_console({"GET", "/log", admin, "Returns the last 128 KiB of the log.", show_log,
                  route_style::self_served}),
      {"POST", "/inspect", reading,
       "Serves the shell, in binary Protobuf. A call that changes something needs the admin token.",
       serve_inspection},
      {"POST", "/backup", admin, "Reads or writes rows and pages for backups, in binary Protobuf.",
       [](call c) { serve_backup(c.system, c.options.porter, c.exchange); },
       route_style::self_served},
      {"POST", "/backup/pages", admin,
       "Writes the body as pages for a restore or an import (`apps/admin/admin_backup.hpp`).",
       [](call c) { serve_backup_pages(c.system, c.options.porter, c.exchange); },
       route_style::self_served},
      in_console({"GET", "/v1/groups/", application, "Lists all groups, or the members of `GROUP`.",
                  serve_groups, route_style::self_served}),
      {"PUT", "/v1/groups/", application, "Registers `GROUP/ID` with an `address` and a `ttl`.",
       serve_groups, route_style::self_served},
      {"DELETE", "/v1/groups/", application, "Removes `GROUP/ID`.", serve_groups,
       route_style::self_served},
  };
  return all;
}

http::acceptor admin_plane(caf::actor_system& system, metrics& counts, admin_options options) {
  if (!options.tokens) options.tokens = [token = options.token] { return std::vector{token}; };
  if (options.balance.router)
    options.keys = std::make_shared<credentials_check>(
        system, options.balance.router, options.topology,
        options.roles.find<std::shared_ptr<const crypto::secret_sealer>>("secret sealer"));
  return [&system, &counts, options = std::make_shared<const admin_options>(std::move(options))](
             const http::exchange_ptr& exchange) { dispatch(system, counts, options, exchange); };
}

}  // namespace dunlin::assembly
