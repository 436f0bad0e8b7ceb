/// PART MARKS: an object of many parts notes where every 128th ends, so that a reader finds any
/// byte by one query of part rows.
#pragma once

namespace dunlin {

inline constexpr int parts_a_mark = 128;

}  // namespace dunlin
