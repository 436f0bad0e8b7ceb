/// The numbers that the guestbook's module and its callers share.
#pragma once

#include "messages/module_call.hpp"
#include "messages/module_setting.hpp"
#include "tests/modules/guestbook/guestbook.pb.h"

namespace dunlin::guestbook {

/// A feature of the product takes the number after `newest_release`, and raises that constant.
inline constexpr std::uint32_t release = 11;

inline constexpr module_protocol<Change, Find, Found> protocol{.id = 1000, .release = release};
inline constexpr module_setting<Limits> limits{.id = protocol.id, .release = release};

}  // namespace dunlin::guestbook
