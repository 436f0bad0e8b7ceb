#include "actors/tenant_manager/office.hpp"

namespace dunlin::tenants {

using status = v1::CommandReply;

task<status::Status> office::tell_root(v1::Command command) {
  auto asking = work.try_execute(cluster_io::to_root(), std::move(command));
  const auto reply = co_await asking;
  if (!reply && reply.error() == ec::unsupported)
    throw jobs::failure{
        "the root partition has not agreed to release 17 yet: upgrade and start all its nodes"};
  if (!reply)
    throw jobs::refusal(
        fmt::format("the root partition has not confirmed the change, but may have made it: {}",
                    to_string(reply.error())));
  co_return reply->status();
}

task<UsageReply> office::ask_usage(const UsageQuery& query, const std::string& bucket_id,
                                   const std::string& key) {
  return work.call<UsageReply>(
      bucket_id.empty() ? cluster_io::to_root() : cluster_io::to_bucket(bucket_id),
      protocol.query(bucket_id, key, query));
}

task<void> office::change_usage(const UsageCommand& command) {
  const auto wrapped = protocol.command("", "", command);
  auto said = status::TOO_MUCH_AT_ONCE;
  while (said == status::TOO_MUCH_AT_ONCE)
    said = co_await tell_root(wrapped);
  if (said != status::OK)
    throw jobs::failure{"the root partition answers " + status::Status_Name(said)};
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
  if (!found)
    throw jobs::refusal(fmt::format("there is no tenant {:?}: see dunlin tenant list", tenant));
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
  const auto map = co_await jobs::read_map(work);
  co_return map.with_tenants();
}

}  // namespace dunlin::tenants
