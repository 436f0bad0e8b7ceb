#include "apps/dunlin/poll.hpp"

#include "apps/assembly/admin_client.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/hold.hpp"
#include "apps/dunlin/launch.hpp"
#include "runtime/http/client.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

#include <filesystem>
#include <future>

namespace dunlin::commands {

namespace {

template <class Status>
using parser = result<Status> (*)(std::string_view json);

/// Why a node did not do what it was asked for.
std::string reason_of(const http::answer& said) {
  if (said.status == 401 && said.body.find("personal token") == std::string::npos)
    return "it refuses our admin token: check DUNLIN_TOKEN, and that the admin-token file belongs "
           "to this cluster";
  boost::system::error_code error;
  const auto body = boost::json::parse(said.body, error);
  const auto* why = body.is_object() ? body.as_object().if_contains("error") : nullptr;
  if (error || !why || !why->is_string()) return fmt::format("it answers HTTP {}", said.status);
  return why->as_string().c_str();
}

const std::string& sender_name(const auto& status) { return status.name; }
const std::string& sender_name(const jobs::JobReport& report) { return report.node(); }

result<jobs::JobReport> parse_job_report(std::string_view json) {
  boost::system::error_code ignored;
  jobs::JobReport report;
  assembly::read_object(boost::json::parse(json, ignored), report);
  if (report.node().empty()) return ec::bad_message;
  return report;
}

template <class Status>
answer_of<Status> ask(const assembly::admin_client& client, const topology::node& node,
                      const http::call& call, parser<Status> parse) {
  const auto answer = client.send(node, call);
  if (!answer) return {{}, client.explain(answer.error())};
  if (answer->status != 200) return {{}, reason_of(*answer), answer->status};
  auto status = parse(answer->body);
  if (!status) return {{}, "its answer is not a Dunlin status: is something else listening there?"};
  if (sender_name(*status) != node.name)
    return {{}, fmt::format("node '{}' answers there", sender_name(*status))};
  return {std::move(*status), {}};
}

http::call call_of(const std::string& path, const std::string& token,
                   std::chrono::milliseconds timeout) {
  http::call call;
  call.target = path;
  call.bearer_token = token;
  call.timeout = timeout;
  return call;
}

template <class Status>
std::vector<answer_of<Status>> ask_all(const topology::cluster& of, const http::call& call,
                                       parser<Status> parse) {
  const assembly::admin_client client(of);
  std::vector<std::future<answer_of<Status>>> asked;
  for (const auto& node : of.nodes)
    asked.push_back(std::async(std::launch::async,
                               [&, parse] { return ask<Status>(client, node, call, parse); }));
  std::vector<answer_of<Status>> answers;
  for (auto& one : asked)
    answers.push_back(one.get());
  return answers;
}

}  // namespace

std::vector<node_answer> ask_nodes(const topology::cluster& of, const std::string& token,
                                   std::chrono::milliseconds timeout) {
  auto answers = ask_all<assembly::node_status>(of, call_of("/status", token, timeout),
                                                assembly::parse_node_status);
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
  }
  return answers;
}

std::vector<coherence_answer> ask_coherence(const topology::cluster& of, const std::string& token,
                                            std::chrono::milliseconds timeout) {
  return ask_all<assembly::coherence_status>(of, call_of("/coherence", token, timeout),
                                             assembly::parse_coherence_status);
}

std::vector<cache_change_answer> ask_for_change(const topology::cluster& of,
                                                const std::string& token,
                                                std::chrono::milliseconds timeout,
                                                const std::string& body) {
  auto call = call_of("/cache", token, timeout);
  call.method = "POST";
  call.body = body;
  return ask_all<assembly::cache_change_status>(of, call, assembly::parse_cache_change_status);
}

std::vector<balance_answer> ask_balance(const topology::cluster& of, const std::string& token,
                                        std::chrono::milliseconds timeout) {
  return ask_all<assembly::balance_status>(of, call_of("/balance", token, timeout),
                                           assembly::parse_balance_status);
}

balance_change_answer change_balance(const topology::cluster& of, const topology::node& through,
                                     const std::string& token, std::chrono::milliseconds timeout,
                                     const std::string& body) {
  auto call = call_of("/balance", token, timeout);
  call.method = "POST";
  call.body = body;
  return ask<assembly::balance_change_status>(assembly::admin_client(of), through, call,
                                              assembly::parse_balance_change_status);
}

quota_answer ask_quota(const topology::cluster& of, const std::string& token,
                       std::chrono::milliseconds timeout, const assembly::quota_wish& wish) {
  auto call = call_of("/quota", token, timeout);
  call.method = "POST";
  call.body = assembly::to_json(wish);
  const assembly::admin_client client(of);
  quota_answer last;
  for (const auto& node : of.nodes) {
    last = ask<assembly::quota_status>(client, node, call, assembly::parse_quota_status);
    if (last.status || last.refused == 404 || last.refused == 501) break;
    last.error = fmt::format("no node accepted the request; {}: {}", node.name,
                             last.refused == 405 ? "its release has no quotas" : last.error);
  }
  return last;
}

std::vector<nodes_answer> ask_topology(const topology::cluster& of, const std::string& token,
                                       std::chrono::milliseconds timeout,
                                       const topology::node* joined) {
  auto call = call_of("/nodes", token, timeout);
  if (joined) {
    call.method = "POST";
    call.body = assembly::to_json(*joined);
  }
  return ask_all<assembly::nodes_status>(of, call, assembly::parse_nodes_status);
}

std::vector<answer_of<jobs::JobReport>> ask_jobs(const topology::cluster& of,
                                                 const std::string& token,
                                                 std::chrono::milliseconds timeout) {
  auto answers =
      ask_all<jobs::JobReport>(of, call_of("/v1/jobs", token, timeout), parse_job_report);
  for (auto& one : answers)
    if (one.refused == 404 && one.error == "no such path")
      one.error = "it runs an earlier release, which does not report its jobs; upgrade it";
  return answers;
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
    if (answer->status == 405 || (answer->status == 404 && reason_of(*answer) == "no such path")) {
      last += "it runs a release that does not know this command";
      continue;
    }
    if (answer->status == 503 && call.target == "/layout") {
      last += reason_of(*answer);
      continue;
    }
    if (answer->status != 200) return reason_of(*answer);
    boost::system::error_code error;
    assembly::read_object(boost::json::parse(answer->body, error), into);
    return error ? "the answer is not JSON: is something else listening there?" : "";
  }
  return last;
}

std::vector<fault_answer> ask_faults(const topology::cluster& of, const std::string& token,
                                     std::chrono::milliseconds timeout,
                                     std::optional<double> loss) {
  auto call = call_of("/faults", token, timeout);
  if (loss) {
    call.method = "POST";
    call.body = boost::json::serialize(boost::json::object{{"cache_update_loss", *loss}});
  }
  return ask_all<assembly::fault_status>(of, call, assembly::parse_fault_status);
}

}  // namespace dunlin::commands
