#include "apps/dunlin/secret_sender.hpp"

#include "apps/assembly/admin_client.hpp"
#include "apps/assembly/admin_tokens.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/served_folder.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/shell_word.hpp"
#include "runtime/topology/machine.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <iostream>
#include <sstream>

namespace dunlin::commands {

namespace {

struct secret_reply {
  std::string error{};
  bool refuses_token = false;
};

/// A node that has missed a renewal knows only the token that this machine has replaced.
std::vector<std::string> tokens_to_try(const order_client& client) {
  std::vector all{client.token};
  if (const auto kept = assembly::read_token(client.of); kept && *kept != client.token)
    all.push_back(*kept);
  std::istringstream words(crypto::text_or_none(assembly::former_token_file(client.of)));
  std::int64_t until = 0;
  if (std::string former; words >> until && std::getline(words >> std::ws, former))
    all.push_back(former);
  return all;
}

secret_reply post_secret_order(const order_client& client, const topology::node& to,
                               const std::string& query, const secrets::SecretOrder& order) {
  const assembly::admin_client line(client.of);
  // A machine that has missed a renewal of the token must not bring the former one back.
  const auto needs_newest = query.empty() && order.action() == secrets::SecretOrder::INSTALL;
  auto call = order_call("/v1/secrets" + (needs_newest ? "?newest-token" : query), order);
  for (const auto& token : tokens_to_try(client)) {
    call.bearer_token = token;
    const auto answer = line.send(to, call);
    if (!answer) return {line.explain(answer.error())};
    if (answer->status == 401) continue;
    if (answer->status == 405) return {"it runs an earlier release"};
    const auto body = assembly::parse_json(answer->body);
    const auto* why =
        body.is_object()
            ? body.get_object().if_contains(answer->status == 200 ? "refusal" : "error")
            : nullptr;
    if (why != nullptr && why->is_string()) return {std::string(why->get_string())};
    return {answer->status == 200 ? "" : fmt::format("it answers HTTP {}", answer->status)};
  }
  return {"it refuses the admin token", true};
}

}  // namespace

std::string list_errors(const node_errors& all) {
  std::vector<std::string> parts;
  for (const auto& [name, why] : all)
    parts.push_back(fmt::format("{} ({})", name, why));
  return fmt::format("{}", fmt::join(parts, ", "));
}

node_errors order_each(const order_client& client,
                       const std::function<secrets::SecretOrder(const node_id&)>& order_for) {
  node_errors errors;
  std::vector<node_id> behind;
  const topology::node* entrance = nullptr;
  for (const auto& node : client.of.nodes) {
    const auto reply = post_secret_order(client, node, "", order_for(node.name));
    if (reply.refuses_token) behind.push_back(node.name);
    if (reply.error.empty())
      entrance = &node;
    else
      errors[node.name] = reply.error;
  }
  if (client.of.nodes.size() - errors.size() <= behind.size() || is_url(client.of.file))
    return errors;
  for (const auto& name : behind)
    if ((errors[name] =
             post_secret_order(client, *entrance, "?node=" + name, order_for(name)).error)
            .empty())
      errors.erase(name);
  return errors;
}

node_errors send_files(const order_client& client,
                       const std::function<std::vector<std::string>(const node_id&)>& paths_for) {
  const auto tls = assembly::tls_folder(client.of);
  result<crypto::bundle> signer = ec::not_found;
  for (const auto& node : client.of.nodes)
    if (!signer) signer = crypto::load_bundle(tls, node.name);
  if (!signer) {
    node_errors all;
    for (const auto& node : client.of.nodes)
      all[node.name] = tls + " has no valid bundle to sign the files with";
    return all;
  }
  return order_each(client, [&](const node_id& to) {
    assembly::delivered_files files;
    for (const auto& path : paths_for(to))
      if (auto text = crypto::read_secret_file(client.of.options.folder + "/" + path))
        files[path] = std::move(*text);
    return assembly::delivery_order(to, files, *signer);
  });
}

order_client without_removed(order_client client) {
  for (const auto& one : ask_nodes(client.of, client.token, std::chrono::seconds(2)))
    if (one.status)
      for (const auto& name : one.status->roster().removed())
        std::erase_if(client.of.nodes, [&](const auto& node) { return node.name == name; });
  return client;
}

bool runs_here(const topology::cluster& of, const topology::node& node) {
  if (const auto served = read_membership(of.options.folder))
    return std::ranges::count(topology::nodes_of_machine(of, served->name), node.name,
                              &topology::node::name) > 0;
  // Nodes of different machines may have the same path.
  std::error_code unreadable;
  return std::filesystem::exists(node.folder, unreadable) &&
         std::ranges::count(of.nodes, node.folder, &topology::node::folder) == 1;
}

void expect_present_authority(const topology::cluster& of) {
  const auto served = read_membership(of.options.folder);
  if (!served) return;
  const auto tls = assembly::tls_folder(of);
  const auto own = crypto::load_bundle(tls, served->name);
  if (own && own->ca.find(crypto::text_or_none(tls + "/ca/certificate.pem")) == std::string::npos)
    throw std::runtime_error(tls +
                             "/ca is not the cluster's present CA: run `dunlin renew send` on the "
                             "machine that has renewed the CA");
}

std::vector<std::string> served_authority_files(const topology::cluster& of) {
  if (!read_membership(of.options.folder)) return {};
  std::vector<std::string> all;
  for (const std::string name :
       {"certificate.pem", "key.pem", "other.pem", "other-key.pem", "step"})
    if (std::filesystem::exists(assembly::tls_folder(of) + "/ca/" + name))
      all.push_back("tls/ca/" + name);
  return all;
}

int send_shared_files(const order_client& client, const std::vector<std::string>& paths) {
  const auto members = without_removed(client);
  const auto errors = send_files(members, [&](const node_id&) { return paths; });
  // The nodes of one machine read the same files.
  node_errors missed;
  for (const auto& node : members.of.nodes)
    if (errors.contains(node.name) && !topology::is_disk_node(client.of, node) &&
        !runs_here(client.of, node))
      missed[node.name] = errors.at(node.name);
  if (missed.empty()) return done;
  const auto sentence = fmt::format(
      "this machine's {} did not reach {}; when they run, finish with: dunlin renew send {}",
      fmt::join(paths, ", "), list_errors(missed), shell_word(client.of.file));
  if (errors.size() < members.of.nodes.size()) return complain(sentence);
  // The cluster is down, or has never run. A caller that needs a running one finds that out itself.
  std::cout << "warning: " << sentence << "\n";
  return done;
}

}  // namespace dunlin::commands
