#include "actors/management/actions.hpp"
#include "actors/s3_gateway/principals.hpp"
#include "runtime/policy/read_document.hpp"

#include <utility>

namespace dunlin::iam {

static constexpr std::size_t role_description_bytes_max = 1000;
static constexpr std::uint32_t role_seconds_min = 3600, role_seconds_max = 12 * 3600;

task<void> describe_role(call& at, v1::Particulars& role) {
  if (at.find("Description"))
    role.set_description(text(at, "Description", role_description_bytes_max));
  role.set_session_seconds_max(
      number(at, "MaxSessionDuration", role_seconds_min, role_seconds_max)
          .value_or(std::max(role.session_seconds_max(), role_seconds_min)));
  const auto* name = at.find("PolicyDocument") ? "PolicyDocument" : "AssumeRolePolicyDocument";
  if (!at.find(name)) co_return;
  role.set_trust(policy_document(at, name, policy::read_trust_document));
  const auto trust = policy::read_trust_document_of(user_name(at), role.trust());
  auto stranger = co_await s3::unknown_principal(at.c, *trust.read);
  if (!stranger.empty()) throw error("MalformedPolicyDocument", std::move(stranger));
}

task<void> update_role(call& at) {
  auto name = user_name(at);
  auto found = co_await get_user(at, std::move(name));
  auto wanted = found.user().particulars();
  co_await describe_role(at, wanted);
  const bool new_trust = at.find("PolicyDocument") != nullptr;
  co_await change_particulars(at, std::move(found), std::move(wanted), new_trust);
}

}  // namespace dunlin::iam
