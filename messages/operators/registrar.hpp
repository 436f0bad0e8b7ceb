/// The handle of a node's registrar, which authenticates operators and carries out their orders.
#pragma once

#include "messages/operators/operators.pb.h"
#include "messages/v1.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::operators {

/// Has one of `token`, `ticket` and `signed_in`.
struct claim {
  std::string token{};
  Caller ticket{};       ///< as a console's ticket names the caller
  Operator signed_in{};  ///< the name, source and right that an identity provider has verified
  bool wants_change = false;
};

struct verdict {
  std::string refusal{};  ///< empty: the caller is accepted
  bool for_now = false;   ///< the refusal is due to a missing quorum
  Caller caller{};        ///< has the name also if its owner is refused
  /// The caller may only read, but might have the right to change if there were a quorum.
  bool is_limited = false;
};

struct order_of_caller {
  OperatorOrder order;
  Caller by;
};

using registrar_actor = caf::typed_actor<caf::replies_to<claim>::with<verdict>,
                                         caf::replies_to<order_of_caller>::with<OperatorReport>>;
inline constexpr auto registrar_role = "operator registrar";

}  // namespace dunlin::operators

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::operators::claim)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::operators::verdict)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::operators::order_of_caller)
