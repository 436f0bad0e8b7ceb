/// The rules for the definition of a storage class, in a file and in an order.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::topology {

/// Reads a code such as "4+2".
bool read_code(std::string_view text, class_settings& into);
/// These return a sentence, or nothing if all is well.
std::string flaw_of_labels(const std::vector<std::string>& labels);
std::string flaw_of(const class_settings& one);
std::string flaw_of_class_name(const std::string& name);

}  // namespace dunlin::topology
