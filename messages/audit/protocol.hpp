/// The calls of the partitions' module for access logging and the use of access keys. No CAF.
#pragma once

#include "messages/audit/audit.pb.h"
#include "messages/module_call.hpp"
#include "messages/module_setting.hpp"

namespace dunlin::audit {

inline constexpr std::uint32_t release = 20;
inline constexpr module_protocol<AuditCommand, KeyQuery, KeyUse> protocol{10, release};
inline constexpr module_setting<Logging> logging{.id = protocol.id, .release = release};

}  // namespace dunlin::audit
