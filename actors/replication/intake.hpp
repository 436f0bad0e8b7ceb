/// INTAKE: stores the bytes and rows that a shipper sends, or says which of them are here already.
#pragma once

#include "actors/replication/site.hpp"

namespace dunlin::replication {

task<Answer> take_for_standby(site& at, Call& call);
/// The call names a bucket that this region serves.
task<Answer> take_for_bucket(site& at, Call& call);

}  // namespace dunlin::replication
