/// The arguments that describe an external store.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <CLI/CLI.hpp>

namespace dunlin::commands {

void take_store_address(CLI::App& command, v1::ExternalStore& into,
                        const std::function<void()>& allow_plain_http);
/// Reads them from the environment, or complains. The machine's other users can see a command line.
bool take_store_keys(v1::ExternalStore& into, std::string& secret_key);

}  // namespace dunlin::commands
