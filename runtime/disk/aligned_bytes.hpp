/// Bytes at an address that direct writes accept.
#pragma once

#include "runtime/disk/disk.hpp"

#include <boost/align/aligned_allocator.hpp>

#include <string>

namespace dunlin {

using aligned_bytes =
    std::basic_string<char, std::char_traits<char>,
                      boost::alignment::aligned_allocator<char, disk::direct_block_bytes>>;

}  // namespace dunlin
