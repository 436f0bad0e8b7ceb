/// COMMANDS: the subcommands of `dunlin`, a file each. Exit codes: 0 done, 1 it could not be done
/// (the reason is on stderr), 2 called wrongly or with a topology file that has mistakes.
#pragma once

#include "runtime/topology/topology.hpp"

#include <functional>
#include <string>

namespace CLI {
class App;
}

namespace dunlin::commands {

constexpr int done = 0;
constexpr int failed = 1;
constexpr int called_wrongly = 2;

/// What the chosen subcommand does; its result is the exit code.
using action = std::function<int()>;

/// Runs a node in the foreground; apps/assembly's run_node outside tests.
using node_runner = std::function<int(const topology::cluster&, const node_id&)>;

/// Each adds its subcommand to `app` and sets `chosen` when the user names it.
void add_init(CLI::App& app, action& chosen);
void add_check(CLI::App& app, action& chosen);
void add_up(CLI::App& app, action& chosen);
void add_down(CLI::App& app, action& chosen);
void add_node(CLI::App& app, action& chosen, node_runner run);
void add_status(CLI::App& app, action& chosen);
void add_coherence(CLI::App& app, action& chosen);
void add_cache(CLI::App& app, action& chosen);
void add_faults(CLI::App& app, action& chosen);
void add_balance(CLI::App& app, action& chosen);
void add_what_if(CLI::App& balance, action& chosen);  ///< under `dunlin balance`
void add_admin(CLI::App& app, action& chosen);
void add_quota(CLI::App& admin, action& chosen);          ///< under `dunlin admin`
void add_reading_token(CLI::App& admin, action& chosen);  ///< the same
void add_bucket(CLI::App& app, action& chosen);
void add_classes(CLI::App& app, action& chosen);  ///< class, store, policy
void add_events(CLI::App& app, action& chosen);
void add_replication(CLI::App& app, action& chosen);  ///< after add_bucket()
void add_tenant(CLI::App& app, action& chosen);
void add_usage(CLI::App& app, action& chosen);
void add_pool(CLI::App& app, action& chosen);
void add_console(CLI::App& app, action& chosen);
void add_apply(CLI::App& app, action& chosen);
void add_moves(CLI::App& app, action& chosen);
void add_disks(CLI::App& app, action& chosen);
void add_partition(CLI::App& app, action& chosen);
void add_node_orders(CLI::App& node, action& chosen);  ///< under `dunlin node`
void add_env(CLI::App& app, action& chosen);
void add_members(CLI::App& app, action& chosen);
void add_register(CLI::App& app, action& chosen);
void add_region(CLI::App& app, action& chosen);
void add_proxy(CLI::App& app, action& chosen);
void add_light_client(CLI::App& app, action& chosen);  ///< get, put, ls
void add_run(CLI::App& app, action& chosen);
void add_shell(CLI::App& app, action& chosen);
void add_explain(CLI::App& app, action& chosen);
void add_restart(CLI::App& app, action& chosen);
void add_upgrade(CLI::App& app, action& chosen);
void add_backup(CLI::App& app, action& chosen);
void add_restore(CLI::App& app, action& chosen);
void add_recover(CLI::App& app, action& chosen);
void add_renew(CLI::App& app, action& chosen);
void add_renew_keys(CLI::App& renew, action& chosen);  ///< under `dunlin renew`

/// Parses the command line and runs the subcommand: one of this library's, or of `more`.
int dispatch(int argc, char** argv, node_runner run,
             std::initializer_list<void (*)(CLI::App&, action&)> more = {});

}  // namespace dunlin::commands
