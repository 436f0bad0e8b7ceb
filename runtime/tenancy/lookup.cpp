#include "runtime/tenancy/lookup.hpp"

#include "messages/cache_types.hpp"
#include "runtime/tenancy/usage_reading.hpp"

namespace dunlin::tenants {

static constexpr milliseconds used_bytes_lifetime{1000};

const tenant_ptr& default_tenant() {
  static const auto record = [] {
    v1::Tenant made;
    made.set_account(std::string(accounts::default_id));
    made.set_name("default");
    made.set_weight(1);
    return made;
  }();
  static const tenant_ptr uncounted(tenant_ptr(), &record);
  return uncounted;
}

coro::task<result<tenant_ptr>> find_tenant(cluster_io::cluster_client& cluster, board* node,
                                           std::string account) {
  if (account == accounts::default_id) co_return default_tenant();
  const auto asked_at = node ? node->now() : milliseconds();
  if (auto known = node ? node->records.find(asked_at, account) : std::nullopt)
    co_return std::move(*known);
  for (auto confirmed = false;; confirmed = true) {
    auto looking = cluster.look_up(cached::user, accounts::row_of(account), confirmed);
    const auto said = co_await looking;
    if (!said) co_return said.error();
    if (!said->record && confirmed) co_return tenant_ptr();
    if (!said->record) continue;
    tenant_ptr found(said->record, &said->record->user().user().tenant());
    if (node && is_active(found)) {
      node->records.put(asked_at + said->age_max - said->age, account, found);
      node->take_into_use();
    }
    co_return found;
  }
}

coro::task<result<bool>> is_out_of_space(cluster_io::cluster_client& cluster, board* node,
                                         tenant_ptr tenant) {
  if (!node || tenant->space_bytes() == 0) co_return false;
  const auto asked_at = node->now();
  if (const auto used = node->used_bytes.find(asked_at, tenant->account()))
    co_return *used >= tenant->space_bytes();
  UsageQuery query;
  query.set_space_of(tenant->account());
  const auto space = co_await read_usage(cluster, query);
  if (!space) co_return space.error();
  node->used_bytes.put(asked_at + used_bytes_lifetime, tenant->account(), space->bytes());
  co_return space->bytes() >= tenant->space_bytes();
}

}  // namespace dunlin::tenants
