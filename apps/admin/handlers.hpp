/// The handlers of the routes in admin.cpp, which describes each route.
#pragma once

#include "apps/admin/routes.hpp"
#include "runtime/observe/notices.hpp"

namespace dunlin::assembly {

// admin_status.cpp and admin_verdict.cpp
void show_ready(const admin_call& call);
void show_status(const admin_call& call);
void show_coherence(const admin_call& call);
void show_jobs(const admin_call& call);
void show_metrics(const admin_call& call);
void show_can_stop(const admin_call& call);

/// Adds what only the node itself knows, such as its certificates, to its manager's answer.
admin_api::NodeStatus own_status(const admin_options& options, const v1::NodeStatus& from);
void add_trouble(admin_api::NodeStatus& to, notices::kind kind, std::string text);

/// Sets the gauges of the troubles and the verdict, and calls `done`. If a node is slow to answer,
/// `done` comes first, and the next scrape shows the result.
void measure_verdict(const admin_call& call, std::function<void()> done);

// admin_relay.cpp
void relay_call(const admin_call& call, const node_id& to);

// admin_views.cpp
void show_actors(const admin_call& call);
void show_requests(const admin_call& call);
void show_traffic(const admin_call& call);
void show_log(const admin_call& call);
void show_nfs_clients(const admin_call& call);
void show_bucket_view(const admin_call& call);
void show_protection(const admin_call& call);
void show_kms_keys(const admin_call& call);
/// Serves /tenants/ and /usage/.
void show_tenants(const admin_call& call);

// admin_world.cpp
void serve_groups(const admin_call& call);
void serve_duty(const admin_call& call);
/// A GET lists the regions.
void serve_region(const admin_call& call);
void probe_region(const admin_call& call);

/// Calls `done` with what the daemon says of the nodes that are not plainly well, or with nothing.
void ask_doubts(caf::actor_system& system, const discovery_actor& daemon,
                std::function<void(std::vector<admin_api::Doubt>)> done);

// Each of the others is in the file of its subject.
void show_balance(const admin_call& call);
void change_balance(const admin_call& call);
void change_near_caches(const admin_call& call);
void show_clock(const admin_call& call);
void accept_clock(const admin_call& call);
void show_faults(const admin_call& call);
void set_faults(const admin_call& call);
void show_nodes(const admin_call& call);
void admit_node(const admin_call& call);
void serve_operators(const admin_call& call);
void change_settings(const admin_call& call);
void show_setting_keys(const admin_call& call);
void redeem_invitation(const admin_call& call);
/// A GET shows the layout.
void serve_layout(const admin_call& call);
/// Takes a v1::Inspect and answers with a v1::Inspected, both as Protobuf bytes.
void serve_inspection(const admin_call& call);
/// One request counts some thousand rows, so a "set" is repeated while its answer says "counting".
void serve_quota(const admin_call& call);

/// Signs one IAM or S3 request with a key of an account's root user, and passes it to the node's
/// own S3 entry. The key never leaves the node.
void act_as_root(const admin_call& call);

/// Offers the history to show_history(). The actor ends with the node's manager.
void record_history(caf::actor_system& system, std::shared_ptr<metrics> counts,
                    admin_options& admin);
void show_history(const admin_call& call);

}  // namespace dunlin::assembly
