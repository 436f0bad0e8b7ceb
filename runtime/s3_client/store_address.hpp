/// Checks what an operator gives for an external store.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

namespace dunlin::s3_client {

/// Returns a sentence, or nothing if all is well. `insecure` allows plain HTTP to other machines.
std::string flaw_of_store(const std::string& name, const v1::ExternalStore& store,
                          const std::string& secret_key, bool insecure);

}  // namespace dunlin::s3_client
