/// CACHE INSTRUCTION: settings in the topology file's words, as near caches are told them. Internal
/// to apps/assembly.
#pragma once

#include "messages/cache_control.hpp"
#include "messages/dunlin/v1/inspect.pb.h"
#include "runtime/topology/topology.hpp"

#include <map>
#include <string>
#include <variant>
#include <vector>

namespace dunlin::assembly {

/// Or the mistakes, a line each.
std::variant<set_cache, std::string> read_cache_words(
    const topology::cluster& of, const std::string& type,
    const std::map<std::string, std::string>& words);

/// What leads from the settings of `before` to those of `after`; a key that is no longer held goes
/// back to what the file says. Or the mistakes.
std::variant<std::vector<change_caches>, std::string> cache_instructions(
    const topology::cluster& of, const v1::Faults& before, const v1::Faults& after);

}  // namespace dunlin::assembly
