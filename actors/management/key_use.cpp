#include "actors/management/key_use.hpp"

#include "actors/s3_gateway/audit/port.hpp"
#include "actors/s3_gateway/times.hpp"
#include "messages/cache_types.hpp"
#include "runtime/policy/arn.hpp"

namespace dunlin::iam {

static constexpr std::size_t key_id_bytes_max = 128;

task<std::string> owner_of_key(call& at) {
  const auto id = text(at, "AccessKeyId", key_id_bytes_max);
  auto finding = at.c.world.look_up(cached::user, id, true);
  const auto said = co_await finding;
  if (!said) throw s3::error_of(said.error());
  const auto name = said->record ? said->record->user().key().user() : std::string();
  // The rows of roles and tenants have keys too, whose names begin with a tilde.
  const auto is_user = !name.empty() && !accounts::local_name(name).starts_with('~');
  co_return is_user&& accounts::of(name) == at.account ? name
                                                       : accounts::qualified(at.account, "*");
}

task<void> get_access_key_last_used(call& at) {
  const auto owner = co_await owner_of_key(at);
  audit::KeyQuery query;
  query.set_access_key(text(at, "AccessKeyId", key_id_bytes_max));
  if (accounts::local_name(owner) == "*")
    throw error("NoSuchEntity", "The Access Key with that id cannot be found.");
  auto* port = at.c.world.auditing();
  if (!port) throw s3::error_of(ec::unavailable);
  auto asking = port->last_use(std::move(query));
  const auto use = co_await asking;
  if (!use || use->access_key().empty()) throw s3::error_of(ec::unavailable);
  const auto was_used = use->time_ms() != 0;
  at.xml.text("UserName", policy::plain_name(owner));
  at.xml.open("AccessKeyLastUsed");
  if (was_used) at.xml.text("LastUsedDate", s3::iso_time(use->time_ms()));
  at.xml.text("ServiceName", was_used ? use->service() : "N/A");
  at.xml.text("Region", was_used ? use->region() : "N/A");
  at.xml.close();
}

}  // namespace dunlin::iam
