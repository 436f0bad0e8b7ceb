/// Gives a node's roles its sealing keys.
#pragma once

#include "apps/assembly/node.hpp"
#include "runtime/crypto/secret_sealer.hpp"

namespace dunlin::assembly {

/// The root user's key in the file `credentials` works even if its sealing key is lost.
inline crypto::secret_sealer secret_sealer_of(const node_options& options) {
  crypto::secret_sealer sealer(options.sealing_keys);
  if (options.seed) sealer.add_fallback(options.seed->access_key, options.seed->secret_key);
  return sealer;
}

}  // namespace dunlin::assembly
