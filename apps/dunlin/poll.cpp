#include "apps/dunlin/poll.hpp"

#include "apps/assembly/admin_client.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/failure_note.hpp"
#include "apps/dunlin/hold.hpp"
#include "apps/dunlin/launch.hpp"
#include "messages/operators/rules.hpp"
#include "runtime/http/client.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

#include <filesystem>
#include <future>

namespace dunlin::commands {

namespace {

/// Returns an empty string if there is no such member.
std::string text_member(const boost::json::value& of, std::string_view key) {
  const auto* found = of.is_object() ? of.get_object().if_contains(key) : nullptr;
  return found && found->is_string() ? found->get_string().c_str() : "";
}

/// Why a node did not do what it was asked for.
std::string reason_of(const http::call& call, const http::answer& reply) {
  if (reply.status == 401 && !operators::is_personal_token(call.bearer_token))
    return "it refuses our admin token: check DUNLIN_TOKEN, and that the admin-token file belongs "
           "to this cluster; if the node has missed a renewal, run `dunlin renew send` on the "
           "machine that has made it";
  const auto why = text_member(assembly::parse_json(reply.body), "error");
  if (reply.status == 404 && why == "no such path")
    return "the node has no such path, so it may run an earlier release: see `dunlin status`";
  return why.empty() ? fmt::format("it answers HTTP {}", reply.status) : why;
}

answer_of<boost::json::value> call_node(const assembly::admin_client& client,
                                        const topology::node& node, const http::call& call) {
  const auto answer = client.send(node, call);
  if (!answer) return {.error = client.explain(answer.error()), .failure = answer.error()};
  if (answer->status != 200) return {{}, reason_of(call, *answer), answer->status};
  auto body = assembly::parse_json(answer->body);
  auto sender = text_member(body, "name");
  if (sender.empty()) sender = text_member(body, "node");
  if (sender.empty())
    return {{}, "its answer is not a Dunlin status: is something else listening there?"};
  if (sender != node.name) return {{}, fmt::format("node '{}' answers there", sender)};
  return {std::move(body), {}};
}

/// The note of a disk on another machine comes with the status of that machine's access node.
std::string why_it_does_not_run(const topology::cluster& of, const node_id& name,
                                const std::vector<node_answer>& answers) {
  for (const auto& answer : answers)
    if (answer.status)
      for (const auto& one : answer.status->disk_troubles())
        if (one.kind() == admin_api::DiskTrouble::REFUSED && one.node() == name) return one.text();
  return assembly::failure_note(of, name).read();
}

}  // namespace

std::vector<answer_of<boost::json::value>> call_nodes(const topology::cluster& of,
                                                      const std::string& path,
                                                      const std::string& token,
                                                      std::chrono::milliseconds timeout,
                                                      const std::string& body) {
  http::call call{body.empty() ? "GET" : "POST", path, token, body};
  call.timeout = timeout;
  const assembly::admin_client client(of);
  std::vector<std::future<answer_of<boost::json::value>>> asked;
  for (const auto& node : of.nodes)
    asked.push_back(std::async(std::launch::async, [&] { return call_node(client, node, call); }));
  std::vector<answer_of<boost::json::value>> answers;
  for (auto& one : asked)
    answers.push_back(one.get());
  return answers;
}

std::vector<node_answer> ask_nodes(const topology::cluster& of, const std::string& token,
                                   std::chrono::milliseconds timeout) {
  auto answers = ask_all<admin_api::NodeStatus>(of, "/status", token, timeout);
  std::error_code error;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].status) continue;
    if (std::filesystem::exists(stopped_file(of, of.nodes[i].name), error))
      answers[i].error = "stopped by `dunlin node stop`; `dunlin up` starts it again";
    else if (read_hold(held_file(of, of.nodes[i].name)))
      answers[i].error =
          "held down by `dunlin shell` or `dunlin run`, until that command heals it or exits";
    else if (const auto expired = assembly::expiry_of_bundle(of, of.nodes[i].name);
             !expired.empty())
      answers[i].error += "; " + expired;
    else if (const auto why = why_it_does_not_run(of, of.nodes[i].name, answers); !why.empty())
      answers[i].error += "; " + why;
  }
  return answers;
}

cluster_view checked_view_of(const topology::cluster& of, const std::vector<node_answer>& answers) {
  auto view = view_of(of, answers);
  for (std::size_t i = 0; i < answers.size() && view.health == verdict::down; ++i)
    if (answers[i].refused == 401 || answers[i].refused == 403)
      throw std::runtime_error(fmt::format("the cluster's state is unknown; {} answers: {}",
                                           of.nodes[i].name, answers[i].error));
  return view;
}

std::string ask_any(const topology::cluster& of, const http::call& call,
                    google::protobuf::Message& into) {
  const assembly::admin_client client(of);
  std::string last;
  for (const auto& node : of.nodes) {
    const auto answer = client.send(node, call);
    last = fmt::format("no node answers; {}: ", node.name);
    if (!answer) {
      last += client.explain(answer.error());
      continue;
    }
    if (answer->status == 503 && call.target == "/layout") {
      last += reason_of(call, *answer);
      continue;
    }
    if (answer->status != 200) return reason_of(call, *answer);
    const auto body = assembly::parse_json(answer->body);
    assembly::read_object(body, into);
    return body.is_null() ? "the answer is not JSON: is something else listening there?" : "";
  }
  assembly::read_object(boost::json::object{{"for_now", true}}, into);
  return last;
}

void drop_founding_marks(const topology::cluster& of, const std::vector<node_answer>& answers) {
  std::error_code not_ours;
  for (std::size_t place = 0; place < answers.size(); ++place)
    if (const auto& said = answers[place].status; said && !said->roster().holders().empty())
      std::filesystem::remove(assembly::founding_mark(of, of.nodes[place].name), not_ours);
}

}  // namespace dunlin::commands
