#include "apps/dunlin/order_client.hpp"

#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/load.hpp"

#include <algorithm>

namespace dunlin::commands {

http::call order_call(const std::string& path, const google::protobuf::Message& order) {
  boost::json::object fields;
  for (const auto& one : assembly::to_object(order))
    if (!one.value().is_null() && one.value() != "") fields.insert(one);
  return {.method = "POST", .target = path, .body = boost::json::serialize(fields)};
}

void order_client::prefer_access_nodes() {
  std::stable_partition(of.nodes.begin(), of.nodes.end(),
                        [](const auto& one) { return one.roles.contains(topology::role::access); });
}

int with_client(const std::string& file, const std::function<int(order_client&)>& use) {
  auto cluster = load(file);
  if (!cluster) return called_wrongly;
  auto token = load_token(*cluster, file);
  if (!token) return failed;
  order_client client{std::move(*cluster), std::move(*token)};
  return use(client);
}

}  // namespace dunlin::commands
