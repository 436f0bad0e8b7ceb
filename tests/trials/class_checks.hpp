/// What must hold for the pages of storage classes. No check lets time pass.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "tests/trials/page_ledger.hpp"

namespace dunlin::testkit {

/// Checks that a page is in its store, or on at least `spare` more nodes than a read needs. The
/// fragments of a stripe must be exactly what its data encode to. Returns what is wrong, or
/// nothing.
std::string check_class_page(virtual_cluster& cluster, const v1::ClusterMap& map, std::uint32_t set,
                             const std::string& page, std::size_t spare);
/// The same for all named pages of classes.
std::vector<std::string> check_class_pages(virtual_cluster& cluster, std::size_t spare);
std::vector<std::string> check_domains(const v1::ClusterMap& map);

}  // namespace dunlin::testkit
