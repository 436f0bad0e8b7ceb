/// NODE DISKS: the pages of a node, opened in its folder and on the disks that the file names.
#pragma once

#include "apps/assembly/node.hpp"
#include "runtime/extents/extent_store.hpp"

#include <memory>

namespace dunlin::assembly {

/// Only the node's own folder can fail it; why is logged. `founding`: 0 while it is not known.
result<std::shared_ptr<extents::page_store>> open_pages(const node_ports& ports,
                                                        const topology::settings& cluster,
                                                        const topology::node& self,
                                                        const extents::extent_options& options,
                                                        std::uint64_t founding = 0);

}  // namespace dunlin::assembly
