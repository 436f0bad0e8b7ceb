#include "apps/dunlin/commands.hpp"
#include "apps/process/run_node.hpp"

int main(int argc, char** argv) {
  return dunlin::commands::dispatch(argc, argv, dunlin::assembly::run_node);
}
