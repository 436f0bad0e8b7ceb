#include "apps/dunlin/account_client.hpp"

#include "apps/dunlin/follow.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/load.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <pugixml.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

using tenants::AccountOrder;
using tenants::AccountReport;

constexpr std::chrono::seconds account_patience{10};

pugi::xml_document xml_of(const AccountReport& answer) {
  pugi::xml_document read;
  read.load_buffer(answer.body().data(), answer.body().size());
  return read;
}

void expect_success(const AccountReport& answer) {
  if (answer.status() / 100 == 2) return;
  const auto read = xml_of(answer);
  const auto error = read.select_node("//Error").node();
  if (error.empty()) throw std::runtime_error(fmt::format("HTTP status {}", answer.status()));
  throw std::runtime_error(
      fmt::format("{} ({})", error.child_value("Message"), error.child_value("Code")));
}

/// An element without children is its own field, with an empty name.
xml_fields fields_of(const pugi::xml_node& element) {
  xml_fields fields{{"", element.child_value()}};
  for (const auto& child : element.children())
    if (child.type() == pugi::node_element) fields[child.name()] = child.child_value();
  return fields;
}

AccountOrder order_on_bucket(AccountOrder::Action what, const std::string& name) {
  AccountOrder order;
  order.set_action(what);
  order.set_bucket(name);
  return order;
}

}  // namespace

account_client::account_client(order_client through, std::string tenant)
    : through_{std::move(through)}, tenant_{std::move(tenant)} {
  std::erase_if(through_.of.nodes,
                [](const auto& one) { return !one.roles.contains(topology::role::access); });
  if (through_.of.nodes.empty() && !through_.instead)
    throw std::runtime_error("the cluster has no access node");
}

AccountReport account_client::send(AccountOrder order) const {
  order.set_tenant(tenant_);
  auto answer = through_.send<AccountReport>(order_call("/v1/accounts", order), account_patience);
  if (!answer.refusal().empty()) throw std::runtime_error(answer.refusal());
  return answer;
}

std::vector<xml_fields> account_client::iam(const std::string& action_name,
                                            const xml_fields& parameters,
                                            const std::string& element) const {
  auto form = "Action=" + action_name;
  for (const auto& [name, value] : parameters)
    form += "&" + name + "=" + plain_text::percent_encoded(value);
  // A tag is a member too, but a deeper one.
  const auto path =
      fmt::format("/*/{}Result/{}", action_name,
                  element == "member" ? "*/member" : "descendant-or-self::" + element);
  std::vector<xml_fields> all;
  std::string marker;
  do {
    AccountOrder order;
    order.set_form(marker.empty() ? form : form + "&Marker=" + plain_text::percent_encoded(marker));
    const auto answer = send(std::move(order));
    expect_success(answer);
    const auto page = xml_of(answer);
    for (const auto& one : page.select_nodes(path.c_str()))
      all.push_back(fields_of(one.node()));
    marker = page.select_node("/*/*/Marker").node().child_value();
  } while (!marker.empty());
  return all;
}

bool account_client::has_bucket(const std::string& name) const {
  const auto answer = send(order_on_bucket(AccountOrder::HEAD_BUCKET, name));
  if (answer.status() >= 500) expect_success(answer);
  return answer.status() != 404;
}

void account_client::delete_bucket(const std::string& name) const {
  expect_success_on(name, send(order_on_bucket(AccountOrder::DELETE_BUCKET, name)));
}

/// All these requests may be repeated, so an election or a restart does not end the command.
std::string account_client::call_bucket(const std::string& method, const std::string& bucket,
                                        const xml_fields& query) const {
  auto order = order_on_bucket(
      method == "GET" ? AccountOrder::GET_BUCKET : AccountOrder::POST_BUCKET, bucket);
  order.mutable_query()->insert(query.begin(), query.end());
  AccountReport answer;
  const auto look = [&] {
    answer = send(order);
    return waiting_for{answer.status() == 503 ? "the cluster is busy" : ""};
  };
  follow(look, {.timeout = 3 * account_patience, .prints = false});
  expect_success_on(bucket, answer);
  return answer.body();
}

void account_client::expect_success_on(const std::string& name, const AccountReport& answer) const {
  const std::string code = xml_of(answer).select_node("//Error/Code").node().child_value();
  if (code == "NoSuchBucket") throw std::runtime_error("there is no bucket " + name);
  if (code == "BucketNotEmpty")
    throw std::runtime_error("the bucket " + name +
                             " is not empty; --force removes its objects, versions or files, and "
                             "`dunlin snapshot list` shows whether snapshots keep it");
  if (code == "PermanentRedirect")
    throw std::runtime_error("the bucket " + name +
                             " is in another region; give that region's FILE");
  try {
    expect_success(answer);
  } catch (const std::runtime_error& why) {
    if (code != "AccessDenied" || !tenant_.empty() || through_.instead) throw;
    throw std::runtime_error(std::string(why.what()) + "; a tenant's bucket needs --tenant");
  }
}

void account_client::put_bucket(const std::string& name, const std::string& setting,
                                const std::string& document) const {
  auto order = order_on_bucket(AccountOrder::PUT_BUCKET, name);
  order.set_setting(setting);
  order.set_form(document);
  expect_success(send(std::move(order)));
}

void account_client::delete_setting(const std::string& bucket, const std::string& setting) const {
  auto order = order_on_bucket(AccountOrder::DELETE_BUCKET, bucket);
  order.set_setting(setting);
  expect_success(send(std::move(order)));
}

CLI::App& add_account_command(CLI::App& parent, action& chosen, const std::string& name,
                              const std::string& about, account_action run,
                              decltype(&with_client) connect) {
  auto& command = *parent.add_subcommand(name, about);
  const auto file = file_argument(command), tenant = std::make_shared<std::string>();
  // An unset shell variable must not select the default account.
  command.add_option("--tenant", *tenant, "act in this tenant's account (docs/tenants.md)")
      ->check([](const std::string& word) { return word.empty() ? "the name is empty" : ""; });
  const auto report = [=, &command](boost::json::object& document) {
    return connect(*file, [&](const order_client& client) {
      const auto output = run({client, *tenant});
      document = output.json;
      // With --json, a new secret must not also appear on standard error.
      if (command.count("--json") == 0) std::cout << output.text;
      return output.failure.empty() ? done : complain(output.failure);
    });
  };
  on_command(command, chosen, with_json_flag(command, report));
  return command;
}

}  // namespace dunlin::commands
