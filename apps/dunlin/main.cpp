#include "apps/dunlin/commands.hpp"
#include "apps/process/run_node.hpp"

int main(int argc, char** argv) {
  using namespace dunlin::commands;
  return dispatch(argc, argv, dunlin::assembly::run_node,
                  {add_shell, add_run, add_explain, add_proxy, add_light_client, add_restart,
                   add_upgrade, add_backup, add_restore, add_recover, add_renew});
}
