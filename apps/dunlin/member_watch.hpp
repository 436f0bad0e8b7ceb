/// MEMBER WATCH: keeps the topology file of `dunlin serve` and the cluster map in step with each
/// other while the node runs.
#pragma once

#include "apps/dunlin/serve_settings.hpp"

namespace dunlin::commands {

class member_watch {
public:
  member_watch(serve_settings settings, membership as, topology::cluster of)
      : settings_(std::move(settings)), as_(std::move(as)), of_(std::move(of)) {}

  [[noreturn]] void run();

private:
  void follow();

  serve_settings settings_;
  membership as_;
  topology::cluster of_;
};

/// Gives a cluster of one machine its members, and its first code unless it has a class already. It
/// waits while the cluster refuses.
void protect_first_machine(const topology::cluster& of);

}  // namespace dunlin::commands
