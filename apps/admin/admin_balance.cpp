#include "apps/admin/handlers.hpp"

#include "apps/assembly/nodes_status.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/topology/balance_change.hpp"

#include <fmt/format.h>

namespace dunlin::assembly {

namespace {

constexpr auto form =
    R"(send {"set": {KEY: VALUE, …}} or {"reset": true}, and "expected_version": N to be sure)";

// ---- what is shown ----

/// Waits for several answers; the last one to come, or to fail, is followed by the answer to HTTP.
struct gathered {
  explicit gathered(http::exchange_ptr to) : exchange{std::move(to)} {}
  ~gathered() { respond_json(exchange, to_json(status)); }
  http::exchange_ptr exchange;
  admin_api::BalanceStatus status;
};

void ask_settings(caf::event_based_actor* self, const balance_source_actor& source,
                  const std::shared_ptr<gathered>& into) {
  self->request(source, admin_answer_timeout, get_balance_settings{})
      .then(
          [into](const balance_settings_report& said) {
            auto& settings = *into->status.mutable_settings();
            settings.set_version(said.version);
            settings.set_known(said.known);
            settings.set_changes(said.changes);
            settings.set_in_use(topology::show_balance(said.in_use));
            settings.set_mistakes(said.mistakes);
          },
          [into](const caf::error&) {});
}

template <class Status, class Actor, class Question>
void ask_status(caf::event_based_actor* self, const Actor& role, const Question& question,
                const std::shared_ptr<gathered>& into,
                Status* (admin_api::BalanceStatus::*which)()) {
  self->request(role, admin_answer_timeout, question)
      .then([into, which](const Status& said) { *(into->status.*which)() = said; },
            [into](const caf::error&) {});
}

// ---- what is changed ----

/// One change on its way through the root partition.
struct change {
  http::exchange_ptr exchange;
  node_id self;
  balance_roles roles;
  balance::settings of_file;
  admin_api::BalanceRequest what;
};
using change_ptr = std::shared_ptr<const change>;

std::string conflict(std::uint64_t version) {
  return fmt::format("the cluster's balancing settings have version {}: review them, and try again",
                     version);
}

void settle(const change_ptr& of, const v1::CommandReply& reply,
            const admin_api::BalanceChange& made) {
  if (reply.status() == v1::CommandReply::PRECONDITION_FAILED)
    return refuse(of->exchange, 409,
                  "somebody has changed the settings meanwhile: review them, and try again");
  if (reply.status() != v1::CommandReply::OK)
    return refuse(of->exchange, 400, "the root partition refuses it: is it too long?");
  log::info("balance.settings_set", {{"version", made.version()}, {"changes", made.changes()}});
  if (of->roles.source) caf::anon_send(of->roles.source, heard_balance_version{made.version()});
  respond_json(of->exchange, to_json(made));
}

void set_at_root(caf::event_based_actor* self, const change_ptr& of, const v1::ClusterMap& map) {
  if (of->what.has_expected_version() && of->what.expected_version() != map.balance_version())
    return refuse(of->exchange, 409, conflict(map.balance_version()));
  const auto words = topology::balance_text(keys_of(of->what.set()));
  const auto before = topology::apply_balance(of->of_file, map.balance());
  const auto alone = topology::apply_balance(before.read.value_or(of->of_file), words, "set");
  if (!alone.read) return refuse(of->exchange, 400, topology::without_positions(alone.mistakes));
  const auto text =
      of->what.reset() ? std::string() : topology::merge_balance(map.balance(), words);
  const auto outcome = topology::apply_balance(of->of_file, text);
  if (!outcome.read)
    return refuse(of->exchange, 400, topology::without_positions(outcome.mistakes));
  v1::RoutedCommand command;
  command.mutable_route()->set_partition(0);
  command.mutable_command()->mutable_set_balance()->set_balance(text);
  command.mutable_command()->mutable_set_balance()->set_expected_version(map.balance_version());
  command.set_timeout_ms(
      static_cast<std::uint32_t>(std::chrono::milliseconds(admin_answer_timeout).count()));
  admin_api::BalanceChange made;
  made.set_name(of->self);
  made.set_version(map.balance_version() + 1);
  made.set_changes(text);
  self->request(of->roles.router, 2 * admin_answer_timeout, command)
      .then([of, made](const v1::CommandReply& reply) { settle(of, reply, made); },
            [of](const caf::error& error) { refuse(of->exchange, 503, dunlin::render(error)); });
}

}  // namespace

void show_balance(const admin_call& call) {
  const auto& roles = call.options.balance;
  auto into = std::make_shared<gathered>(call.exchange);
  into->status.set_name(call.options.fixed.name());
  if (!roles.source) return;
  call.system.spawn([into, roles](caf::event_based_actor* asker) {
    ask_settings(asker, roles.source, into);
    if (roles.admission)
      ask_status(asker, roles.admission, v1::GetAdmissionStatus{}, into,
                 &admin_api::BalanceStatus::mutable_admission);
    if (roles.balancer)
      ask_status(asker, roles.balancer, v1::GetBalancerStatus{}, into,
                 &admin_api::BalanceStatus::mutable_balancer);
  });
}

void change_balance(const admin_call& call) {
  auto read = from_json<admin_api::BalanceRequest>(call.body);
  if (!read || read->reset() == read->has_set() || (read->has_set() && read->set().all().empty()))
    return refuse(call.exchange, 400, form);
  const auto made = std::make_shared<const change>(
      change{call.exchange, call.options.fixed.name(), call.options.balance,
             call.options.topology.options.balance, std::move(*read)});
  call.system.spawn([made](caf::event_based_actor* asker) {
    v1::RoutedQuery query;
    query.mutable_route()->set_partition(0);
    query.mutable_query()->mutable_get_cluster_map();
    query.set_timeout_ms(
        static_cast<std::uint32_t>(std::chrono::milliseconds(admin_answer_timeout).count()));
    asker->request(made->roles.router, 2 * admin_answer_timeout, query)
        .then([asker,
               made](const v1::QueryReply& said) { set_at_root(asker, made, said.cluster_map()); },
              [made](const caf::error& error) {
                refuse(made->exchange, 503, dunlin::render(error));
              });
  });
}

}  // namespace dunlin::assembly
