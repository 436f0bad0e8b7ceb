/// SMALL BODIES: objects whose bytes lie beside their row (docs/decisions/0027).
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

namespace dunlin {

/// As it is stored, or as a command answers it: nothing can be served from it.
inline bool lacks_its_body(const v1::ObjectRecord& record) {
  return record.has_body() && record.body().bytes().size() != record.size();
}

}  // namespace dunlin
