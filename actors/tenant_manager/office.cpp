#include "actors/tenant_manager/office.hpp"

namespace dunlin::tenants {

using status = v1::CommandReply;

task<v1::QueryReply> office::ask(v1::Route to, v1::PartitionQuery query) {
  auto cluster = new_client();
  auto asking = cluster.ask(std::move(to), std::move(query));
  auto reply = co_await asking;
  if (!reply)
    throw refusal{fmt::format("a partition does not answer: {}", to_string(reply.error())), true};
  co_return std::move(*reply);
}

task<status::Status> office::tell_root(v1::Command command) {
  auto cluster = new_client();
  auto asking = cluster.execute(cluster_io::to_root(), std::move(command));
  const auto reply = co_await asking;
  if (!reply && reply.error() == ec::unsupported)
    throw refusal{
        "the root partition has not agreed to release 17 yet: upgrade and start all its nodes",
        true};
  if (!reply)
    throw refusal{
        fmt::format("the root partition has not confirmed the change, but may have made it: {}",
                    to_string(reply.error()))};
  co_return reply->status();
}

task<UsageReply> office::ask_usage(const UsageQuery& query, std::string bucket_id,
                                   std::string key) {
  auto asking = ask(bucket_id.empty() ? cluster_io::to_root() : cluster_io::to_bucket(bucket_id),
                    protocol.query(bucket_id, key, query));
  const auto said = co_await asking;
  UsageReply reply;
  if (said.status() != status::OK || !reply.ParseFromString(said.payload()))
    throw refusal{fmt::format("partition {} answers {} to a question about usage", said.partition(),
                              status::Status_Name(said.status())),
                  true};
  co_return reply;
}

task<void> office::change_usage(const UsageCommand& command) {
  const auto wrapped = protocol.command("", "", command);
  auto said = status::TOO_MUCH_AT_ONCE;
  while (said == status::TOO_MUCH_AT_ONCE)
    said = co_await tell_root(wrapped);
  if (said != status::OK)
    throw refusal{"the root partition answers " + status::Status_Name(said), true};
}

task<std::optional<v1::UserRecord>> office::find_row(std::string tenant) {
  if (v1::UserRecord made; tenant == default_tenant()->name() || tenant == accounts::default_id) {
    *made.mutable_tenant() = *default_tenant();
    co_return made;
  }
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(accounts::row_of(tenant));
  const auto found = co_await ask_root(query);
  if (!found.has_user()) co_return std::nullopt;
  co_return found.user();
}

task<v1::UserRecord> office::row_of(std::string tenant) {
  const auto found = co_await find_row(tenant);
  if (!found) throw refusal{fmt::format("there is no tenant {:?}: see dunlin tenant list", tenant)};
  co_return *found;
}

task<std::vector<v1::Tenant>> office::list_tenants(std::string& after) {
  v1::PartitionQuery query;
  query.mutable_list_users()->set_after(accounts::row_of(after));
  query.mutable_list_users()->set_items_max(200);
  const auto found = co_await ask_root(query);
  std::vector<v1::Tenant> all(after.empty() ? 1 : 0, *default_tenant());
  for (const auto& one : found.users())
    all.push_back(one.tenant());
  after = found.truncated() ? all.back().account() : "";
  co_return all;
}

task<bool> office::has_tenants() {
  if (const auto known = options.cluster->map->get(); known && known->with_tenants())
    co_return true;
  v1::PartitionQuery query;
  query.mutable_get_cluster_map();
  const auto found = co_await ask_root(query);
  co_return found.cluster_map().with_tenants();
}

}  // namespace dunlin::tenants
