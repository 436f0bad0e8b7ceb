// The secret keeper renews its node's certificate, signs for others, takes deliveries, and passes
// the admin token to nodes that have missed its renewal (docs/decisions/0098).
#include "apps/assembly/admin_tokens.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/invitations.hpp"
#include "apps/assembly/role_starts.hpp"
#include "apps/assembly/secret_delivery.hpp"
#include "messages/secrets/keeper.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/renewal.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace dunlin::assembly {

namespace {

struct secret_keeper_options : jobs::manager_options {
  topology::cluster topology;
  std::string folder;
  std::shared_ptr<std::atomic<bool>> is_token_checked;
  const crypto::identity* identity = nullptr;
  std::shared_ptr<node_roster> nodes;
  std::shared_ptr<links::node_links> links;
};

class secret_keeper final
    : public jobs::manager<secrets::keeper_actor, jobs::manager_state<secret_keeper_options>> {
public:
  using manager::manager;

  const char* name() const override { return "secret_keeper"; }

  behavior_type make_behavior() override {
    using namespace std::chrono_literals;
    work().add({.name = job_name,
                .pace = {.interval = 10min, .first_pause = 3s, .retry = {1s, 1min}},
                .notice = "its certificate is not renewed: ",
                .kind = notices::kind::warning,
                .step = [this](jobs::progress& run) { return renew(run); }});
    work().start(limit_token_check());
    return handle(
        [this](const secrets::SecretOrder& order) { return work().respond(serve(order)); },
        [this](const secrets::IssueCertificate& request) {
          return work().respond(issue(request));
        });
  }

private:
  static constexpr auto job_name = "renew_certificate";
  static constexpr std::chrono::seconds call_timeout{3}, order_lifetime{60};

  const node_id& own_name() const { return options().cluster->node; }
  std::string tls() const { return options().folder + "/tls"; }
  std::int64_t now_s() const { return options().clock->now_ms() / 1000; }

  /// A node that has joined a moment ago may have no link yet.
  std::optional<secrets::keeper_actor> keeper_at(const node_id& node) const {
    const auto found = options().links->at<secrets::keeper_actor>(node, secrets::keeper_role);
    return found && is_member(node) ? std::optional(found) : std::nullopt;
  }
  bool is_member(const node_id& node) const {
    return options().nodes->find(node) && !options().nodes->is_removed(node);
  }

  std::string certificate() const {
    return crypto::text_or_none(tls() + "/" + own_name() + "/certificate.pem");
  }

  /// Returns 0 if the node needs no new certificate.
  std::uint32_t wanted_lifetime() {
    const auto present = certificate();
    if (order_ && (order_->replaces != present || work().now() > order_->until)) order_.reset();
    const auto validity = crypto::validity_of(present);
    if (!order_ && !crypto::is_due(validity, now_s())) return 0;
    return order_ && order_->lifetime_s > 0
               ? order_->lifetime_s
               : static_cast<std::uint32_t>(crypto::lifetime_of(validity).count());
  }

  secrets::SecretReport report(const std::string& refusal) {
    secrets::SecretReport made;
    made.set_node(own_name());
    made.set_refusal(refusal);
    made.set_wanted_lifetime_s(wanted_lifetime());
    if (made.wanted_lifetime_s() > 0) made.set_renewal_error(error_);
    std::error_code unreadable;
    made.set_can_sign(std::filesystem::exists(tls() + "/ca/key.pem", unreadable));
    made.set_time_s(now_s());
    return made;
  }

  secrets::SecretReport carry_out(const secrets::SecretOrder& order) {
    std::string refusal;
    if (order.action() == secrets::SecretOrder::RENEW) {
      order_ = {certificate(), order.lifetime_s(), work().now() + order_lifetime};
      error_.clear();
      work().wake(job_name);
    } else if (order.action() == secrets::SecretOrder::INSTALL) {
      refusal = install_delivery({options().folder, own_name(), *options().identity,
                                  std::bind_front(&secret_keeper::is_member, this)},
                                 order.delivery());
      if (refusal.empty()) work().wake(job_name);
    } else if (order.action() == secrets::SecretOrder::END_INVITATIONS &&
               !end_invitations(options().folder)) {
      refusal = "cannot delete the files in " + options().folder + "/invitations";
    }
    return report(refusal);
  }

  jobs::task<secrets::SecretReport> serve(secrets::SecretOrder order) {
    if (order.action() == secrets::SecretOrder::CHECK_TOKEN) co_await check_token(order.node());
    if (order.action() == secrets::SecretOrder::SEND_TOKEN) co_await send_token(order);
    co_return carry_out(order);
  }

  /// A node without peers must still take orders, such as those of a recovery.
  jobs::task<void> limit_token_check() {
    if (options().nodes->all().size() > 1) co_await work().sleep(call_timeout);
    *options().is_token_checked = true;
  }

  /// A peer that is starting has its links before its keeper, so a failed call is repeated.
  jobs::task<void> check_token(node_id peer) {
    constexpr int attempts_max = 10;
    for (int attempt = 0; attempt < attempts_max; ++attempt) {
      const auto keeper = keeper_at(peer);
      const auto token = read_token(options().topology);
      if (!keeper || !token) co_return;
      secrets::SecretOrder order;
      order.set_action(secrets::SecretOrder::SEND_TOKEN);
      order.set_node(own_name());
      order.set_token_hash(token_hash(*token));
      auto asking = work().request<secrets::SecretReport>(*keeper, 2 * call_timeout, order);
      const auto reply = co_await asking;
      // The admin port must have read a token that has arrived.
      co_await work().sleep(token_read_interval * (reply ? 1 : 1 << attempt));
      if (!reply) continue;
      *options().is_token_checked = true;
      co_return;
    }
  }

  /// The token travels through this node's own link to the receiver, as a certificate does.
  jobs::task<void> send_token(secrets::SecretOrder order) {
    const auto& of = options().topology;
    const auto receiver = keeper_at(order.node());
    if (!receiver || !has_replaced_token(of, order.token_hash())) co_return;
    const auto own = crypto::load_bundle(tls(), own_name());
    if (!own || !crypto::make_identity(*own)) co_return;
    const delivered_files files{{"admin-token.former", crypto::text_or_none(former_token_file(of))},
                                {"admin-token", crypto::text_or_none(token_file(of))}};
    auto sending = work().request<secrets::SecretReport>(*receiver, call_timeout,
                                                         delivery_order(order.node(), files, *own));
    const auto reply = co_await sending;
    if (!reply || !reply->refusal().empty())
      log::warn("node.token_not_passed_on",
                {{"to", order.node()},
                 {"reason", reply ? reply->refusal() : std::string(to_string(reply.error()))}});
  }

  jobs::task<secrets::SecretReport> issue(secrets::IssueCertificate request) {
    const auto& node = request.node();
    const auto receiver = keeper_at(node);
    if (!receiver) co_return report(node + " is not a member of the cluster");
    if (crypto::step_of_ca(tls()) != crypto::ca_step::none)
      co_return report("the CA is being renewed; finish that first: dunlin renew ca");
    const auto authority = crypto::cluster_ca::load(tls());
    const auto lifetime = std::chrono::seconds(request.lifetime_s());
    const auto made = authority
                          ? authority->issue(node, std::min(lifetime, crypto::certificate_life))
                          : authority.error();
    if (!made || !crypto::make_identity(*made))
      co_return report("the CA in " + tls() + "/ca is damaged or has expired");
    auto sending = work().request<secrets::SecretReport>(
        *receiver, call_timeout, delivery_order(node, certificate_files(node, *made), *made));
    const auto reply = co_await sending;
    if (!reply || !reply->refusal().empty())
      co_return report(reply ? reply->refusal() : std::string(to_string(reply.error())));
    log::info("node.certificate_issued", {{"for", node}});
    // The machine with the CA may have a copy, from which a replacement machine is set up.
    if (std::error_code unreadable; std::filesystem::exists(tls() + "/" + node, unreadable) &&
                                    !crypto::install_bundle(tls(), node, *made))
      log::warn("node.bundle_copy_not_renewed", {{"folder", tls() + "/" + node}});
    co_return report("");
  }

  /// Returns why the node has no new certificate, or nothing.
  jobs::task<std::string> ask_signers(std::uint32_t lifetime_s) {
    std::map<node_id, std::pair<secrets::keeper_actor, secrets::SecretOrder>> calls;
    for (const auto& one : options().nodes->all())
      if (const auto keeper = keeper_at(one.name)) calls[one.name] = {*keeper, {}};
    auto asking = work().request_all<secrets::SecretReport>(calls, call_timeout);
    const auto replies = co_await asking;
    std::vector<std::int64_t> clocks;
    std::vector<node_id> signers;
    for (const auto& one : replies) {
      if (one.first != own_name()) clocks.push_back(one.second.time_s());
      if (one.second.can_sign() && crypto::clocks_agree(now_s(), one.second.time_s()))
        signers.insert(one.first == own_name() ? signers.begin() : signers.end(), one.first);
    }
    if (calls.size() > 1 && !crypto::is_time_confirmed(now_s(), clocks))
      co_return "too few other nodes answer and confirm this node's clock";
    std::string why =
        "no node that answers has the CA's key: run `dunlin renew certificates` on the machine "
        "that has it, or check the chart's controller";
    secrets::IssueCertificate request;
    request.set_node(own_name());
    request.set_lifetime_s(lifetime_s);
    for (const auto& signer : signers) {
      auto issuing =
          work().request<secrets::SecretReport>(calls.at(signer).first, 2 * call_timeout, request);
      const auto reply = co_await issuing;
      if (reply && reply->refusal().empty()) co_return "";
      why = fmt::format("{}: {}", signer, reply ? reply->refusal() : to_string(reply.error()));
    }
    co_return why;
  }

  jobs::task<void> renew(jobs::progress& run) {
    const auto lifetime_s = wanted_lifetime();
    if (lifetime_s == 0) co_return;
    auto asking = ask_signers(lifetime_s);
    error_ = co_await asking;
    error_.empty() ? run.add(1) : run.fail("", error_);
  }

  struct renewal_order {
    std::string replaces;  ///< this certificate
    std::uint32_t lifetime_s = 0;
    std::chrono::milliseconds until{};
  };
  std::optional<renewal_order> order_;
  std::string error_;
};

}  // namespace

result<void> keep_secret_keeper(node_state& node) {
  const auto& of = node.of;
  if (!of.options.own_threads) return {};  // a simulated node has no files
  auto options = node.manager_options<secret_keeper_options>();
  options.topology = of.cluster;
  options.folder = of.cluster.options.folder;
  options.is_token_checked = std::make_shared<std::atomic<bool>>(false);
  node.offer(secrets::token_checked_name,
             std::shared_ptr<const std::atomic<bool>>(options.is_token_checked));
  options.identity = &of.ports.identity;
  options.nodes = of.nodes;
  options.links = of.links;
  const secrets::keeper_actor keeper = of.system.spawn<secret_keeper>(std::move(options));
  node.keep_and_offer(secrets::keeper_role, keeper);
  of.links->serve(secrets::keeper_role, 0, keeper);
  const auto check_token_at = [keeper](const node_id& peer) {
    secrets::SecretOrder order;
    order.set_action(secrets::SecretOrder::CHECK_TOKEN);
    order.set_node(peer);
    caf::anon_send(keeper, std::move(order));
  };
  of.links->on_peer([check_token_at](const links::peer_event& event) {
    if (event.up) check_token_at(event.node);
  });
  for (const auto& [peer, incarnation] : of.connected_peers()())
    if (peer != of.self.name) check_token_at(peer);
  return {};
}

}  // namespace dunlin::assembly
