/// AT HAND: bytes of an object that this node can read at once, without a message (decision 0025).
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "messages/vocabulary.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace dunlin {

/// Just that range of a page of this node, verified; null: it takes the ordinary way. Thread safe.
using page_at_hand =
    std::function<buffer(const std::string& page, std::uint64_t offset, std::uint64_t length)>;

/// A range of an object, if it lies in one page that is at hand; else null.
buffer range_at_hand(const page_at_hand& read, const v1::Layout& layout, std::uint64_t offset,
                     std::uint64_t length);

}  // namespace dunlin
