/// RECEIVER: answers the calls of a shipper. It keeps nothing, so any node with a gate will do.
#pragma once

#include "actors/replication/site.hpp"

namespace dunlin::replication {

/// The call's pair must name the caller as its peer.
task<Answer> receive(site& at, Call call);
task<void> answer_gate(site& at, http::exchange_ptr exchange);

}  // namespace dunlin::replication
