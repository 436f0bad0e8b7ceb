/// STEWARD LINE: orders about where data lie, through any node's admin plane (POST /layout).
#pragma once

#include "apps/dunlin/order_client.hpp"
#include "messages/dunlin/v1/layout.pb.h"

#include <chrono>

namespace dunlin::commands {

struct steward_line : order_client {
  /// What is refused only for now is asked again for `patience`. If no node can be asked, that is
  /// the report's refusal.
  v1::LayoutReport ask(const v1::LayoutOrder& order,
                       std::chrono::seconds patience = std::chrono::seconds{20}) const;

  /// Shows what became of the order, or would, and what to do next; the exit code.
  int give(const v1::LayoutOrder& order) const;

  /// Shows the progress until nothing moves; the exit code.
  int watch() const;
};

}  // namespace dunlin::commands
