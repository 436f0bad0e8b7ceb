/// Class orders for a virtual cluster.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/classes/manager.hpp"

namespace dunlin::testkit {

/// The definition is a StorageClass in Protobuf's text format.
classes::ClassOrder adding_class(const std::string& name, const std::string& definition);
classes::ClassOrder adding_store(const std::string& name);
/// `more` is a ProtectionPolicy in that format.
classes::ClassOrder moving_to(const std::string& bucket, const std::string& class_name,
                              const std::string& more = {});
/// The name is that of a class or a bucket.
classes::ClassOrder class_order(classes::ClassOrder::Action action, const std::string& name = {});

/// No answer is a refusal for now.
void give_class_order(virtual_cluster& cluster, const node_id& through,
                      const classes::ClassOrder& order,
                      const std::function<void(const classes::ClassReport&)>& done);
/// Waits in virtual time, and repeats what is refused for now.
classes::ClassReport order_class(virtual_cluster& cluster, const classes::ClassOrder& order);
/// Returns the bytes that must still move, or 1 if that cannot be told.
std::uint64_t bytes_to_recode(virtual_cluster& cluster, const std::string& bucket);

}  // namespace dunlin::testkit
