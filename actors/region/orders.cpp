// What operators want of their region: `dunlin region`.
#include "actors/region/embassy.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/policy/read_document.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::region {

namespace {

constexpr std::size_t invitation_bytes = 24;
constexpr int clashes_shown_max = 1000;

void expect_home(const v1::WorldState& state) {
  if (is_away_from_home(state))
    throw cannot("only the home region does that: ask region " + state.world().home());
}

task<void> invite(embassy& at, const std::string& name, v1::RegionReport& to) {
  if (!topology::good_name(name))
    throw cannot("'" + name +
                 "' is not a region name: use lower-case letters, digits and inner dashes");
  const auto state = co_await at.look();
  expect_home(state);
  v1::Invitation made;
  made.set_region(name);
  made.set_secret(crypto::hex(at.options.random->bytes(invitation_bytes)));
  *made.mutable_home() = at.own_region();
  v1::WorldCommand command;
  *command.mutable_invite()->mutable_home() = at.own_region();
  command.mutable_invite()->set_region(name);
  command.mutable_invite()->set_invitation(crypto::sha256::of(made.secret()));
  const auto status = co_await at.tell(std::move(command));
  if (status == v1::CommandReply::ALREADY_EXISTS)
    throw cannot("there is a region " + name +
                 " already: give the other cluster another s3.region");
  if (status == v1::CommandReply::AT_LIMIT) throw cannot("there are 64 regions already");
  expect_done(status);
  to.set_token(crypto::base64(made.SerializeAsString()));
}

v1::Invitation read_invitation(const embassy& at, const std::string& token) {
  const auto bytes = crypto::from_base64(token);
  v1::Invitation read;
  if (!bytes || !read.ParseFromString(*bytes) || read.home().authority().empty())
    throw cannot("that is not a complete token of `dunlin region invite`");
  if (read.region() != at.options.self().name())
    throw cannot("the invitation is for region " + read.region() + ", and this cluster's is " +
                 at.options.self().name() + ": set region under [s3], and start it again");
  return read;
}

/// After a join, a trust policy means whoever has its names then: a later user of this cluster, or
/// a user of the other one.
class trust_survey {
public:
  void add(const v1::UserRecord& one) {
    born_[one.name()] = one.born();
    auto trust = policy::read_trust_document_of(one.name(), one.particulars().trust());
    if (!trust.read) return;
    std::erase_if(trust.read->statements,
                  [](const policy::statement& in) { return !in.allows && !in.other_principals; });
    for (const auto& name : policy::users_named(*trust.read))
      named_.push_back({one.name(), name, one.trust_tick()});
  }

  void list_former_users(v1::RegionReport& to) const {
    for (const auto& [role, name, tick] : named_) {
      const auto found = born_.find(name);
      // Twelve digits name an account, unless a user has that name.
      const auto is_former = found == born_.end() ? !accounts::is_id(name) : found->second > tick;
      if (is_former && to.clashes_size() < clashes_shown_max)
        to.add_clashes(policy::user_arn(role) + " names the former " + policy::user_arn(name));
    }
  }

private:
  struct mention {
    std::string role, name;
    std::uint64_t tick = 0;
  };
  std::map<std::string, std::uint64_t> born_;
  std::vector<mention> named_;
};

task<void> join(embassy& at, const v1::RegionOrder& order, v1::RegionReport& to) {
  const auto invitation = read_invitation(at, order.token());
  const auto state = co_await at.look();
  if (state.has_world())
    throw cannot("this cluster is one of the regions of " + state.world().home() + " already");
  v1::GateCall::Newcomer who;
  who.set_secret(invitation.secret());
  *who.mutable_region() = at.own_region();
  trust_survey trusts;
  v1::DirectoryPlace place;
  place.set_listing(v1::DirectoryItem::POLICY);
  while (place.listing() != v1::DirectoryItem::NONE && to.clashes_size() < clashes_shown_max) {
    v1::GateCall wish;
    *wish.mutable_check() = who;
    auto items = co_await own_items(at, place);
    for (const auto& item : items.all())
      if (item.has_user()) trusts.add(item.user());
    *wish.mutable_check()->mutable_items() = std::move(items);
    const auto reply = co_await at.call(invitation.home(), std::move(wish));
    to.mutable_clashes()->MergeFrom(reply.clashes());
  }
  if (!to.clashes().empty())
    throw cannot(
        "nothing was changed: both clusters have these names; delete or rename each in one");
  trusts.list_former_users(to);
  if (!to.clashes().empty())
    throw cannot(
        "nothing was changed: these trust policies name deleted or renamed users or roles, and "
        "would admit their namesakes; store each again with aws iam update-assume-role-policy");
  if (order.action() == "check") co_return;
  v1::GateCall wish;
  *wish.mutable_join() = who;
  const auto reply = co_await at.call(invitation.home(), std::move(wish));
  v1::WorldCommand command;
  *command.mutable_enter()->mutable_world() = reply.world();
  command.mutable_enter()->set_self(invitation.region());
  const auto status = co_await at.tell(std::move(command));
  if (status != v1::CommandReply::OK) throw cannot("this cluster has joined others meanwhile");
}

task<void> revoke(embassy& at, const std::string& name) {
  const auto state = co_await at.look();
  expect_home(state);
  v1::WorldCommand command;
  command.set_revoke(name);
  const auto status = co_await at.tell(std::move(command));
  if (status == v1::CommandReply::IN_USE) throw cannot("the home cannot be revoked");
  if (status == v1::CommandReply::FENCED) expect_done(status);
  if (status != v1::CommandReply::OK) throw cannot("there is no region '" + name + "'");
}

task<void> readmit(embassy& at, const std::string& name) {
  const auto state = co_await at.look();
  expect_home(state);
  const auto* known = find_region(state.world(), name);
  if (!known || known->authority().empty())
    throw cannot("no region '" + name + "' has joined: invite it");
  v1::WorldCommand command;
  command.set_readmit(name);
  const auto status = co_await at.tell(std::move(command));
  expect_done(status);
}

task<void> leave(embassy& at) {
  v1::WorldCommand command;
  command.mutable_leave();
  const auto status = co_await at.tell(std::move(command));
  if (status == v1::CommandReply::IN_USE)
    throw cannot("remove this region's standbys first: see dunlin replication");
  if (status != v1::CommandReply::OK) throw cannot("this cluster has no other home to leave");
}

task<void> probe(embassy& at, std::string name) {
  const auto others = other_joined_regions(co_await at.look());
  const auto found = std::ranges::find(others, name, &v1::Region::name);
  if (found == others.end()) throw cannot("no other region of this name has joined");
  const auto reply = co_await at.exchange_news(*found);
  if (!reply) throw cannot("none of its gates answers");
  at.expect_usable(*found, *reply);
}

void describe(const v1::WorldState& state, v1::RegionReport& to) {
  static constexpr std::array states{"invited", "joined", "revoked"};
  if (state.has_world()) to.set_region(state.self());
  to.set_settled(has_whole_directory(state));
  to.set_term(state.world().term());
  for (const auto& region : state.world().regions()) {
    auto& one = *to.add_regions();
    one.set_name(region.name());
    one.set_state(region.name() == state.world().home() ? "home" : states.at(region.state() % 3));
    if (region.name() == state.world().successor()) one.set_state("successor");
    one.set_endpoint(region.endpoint());
    one.set_authority(region.authority());
    *one.mutable_gates() = region.gates();
  }
}

}  // namespace

task<v1::RegionReport> carry_out(embassy& at, v1::RegionOrder order) {
  v1::RegionReport report;
  report.set_name(at.options.node);
  report.set_region(at.options.self().name());
  const auto& action = order.action();
  try {
    if (action == "invite")
      co_await invite(at, order.region(), report);
    else if (action == "check" || action == "join")
      co_await join(at, order, report);
    else if (action == "revoke")
      co_await revoke(at, order.region());
    else if (action == "readmit")
      co_await readmit(at, order.region());
    else if (action == "plan" || action == "promote")
      co_await promote(at, order, report);
    else if (action == "authorities")
      co_await announce_authorities(at, order);
    else if (action == "leave")
      co_await leave(at);
    else if (action == "probe")
      co_await probe(at, order.region());
    else if (action != "list")
      throw cannot(
          "the action is one of list, invite, check, join, revoke, readmit, leave, plan, promote, "
          "authorities, probe");
    if (action != "list" && action != "probe")
      log::info("region.ordered", {{"action", action}, {"region", order.region()}});
    const auto state = co_await at.look();
    describe(state, report);
  } catch (const jobs::failure& met) {
    report.set_refusal(met.why);
  }
  co_return report;
}

}  // namespace dunlin::region
