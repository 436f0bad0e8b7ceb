#include "apps/worlds/explain.hpp"

#include "apps/worlds/explanation.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin::worlds {

namespace {

hops_by_node hops_in(const director::answers& all) {
  hops_by_node found;
  for (const auto& [node, said] : all)
    if (!said.hops().empty()) found[node].assign(said.hops().begin(), said.hops().end());
  return found;
}

/// A line for each node whose hops are missing.
std::string gaps_in(const director& by, const director::answers& all) {
  std::string lines;
  for (const auto& node : by.nodes()) {
    if (!all.contains(node))
      lines += fmt::format("without {}: it is down\n", node);
    else if (all.at(node).has_failure())
      lines += fmt::format("without {}: {}\n", node, all.at(node).failure().detail());
  }
  return lines;
}

std::string why_unknown(const std::string& id, const director::answers& all) {
  auto text = fmt::format(
      "no node remembers a request {}. It is the answer's x-amz-request-id; a node keeps hops "
      "in memory, from when a request has ended ([admin] hops_kept)\n",
      id);
  for (const auto& [node, said] : all)
    if (!said.has_failure())
      text += fmt::format("{} remembers the last {} s\n", node, said.remembers_us() / 1'000'000);
  return text;
}

void add_change(director& by, request_hops hops, std::function<void(const request_hops&)> done) {
  const auto change = hops.change();
  if (!change) return done(hops);
  v1::Inspect wish;
  *wish.mutable_hops()->mutable_change() = *change;
  by.ask_all(wish, [hops = std::move(hops), done](const director::answers& all) mutable {
    hops.of_change = hops_in(all);
    done(hops);
  });
}

void add_client(director& by, request_hops hops, std::function<void(const request_hops&)> done) {
  v1::Inspect wish;
  wish.mutable_hops()->set_client(hops.top()->hop.peer());
  by.ask_all(wish, [&by, hops = std::move(hops), done](const director::answers& all) mutable {
    hops.of_client = hops_in(all);
    add_change(by, std::move(hops), done);
  });
}

}  // namespace

void explain(director& by, const std::string& request_id,
             std::function<void(bool found, const std::string& text)> done) {
  v1::Inspect wish;
  wish.mutable_hops()->set_request(request_id);
  by.ask_all(wish, [&by, request_id, done](const director::answers& all) {
    request_hops hops{request_id, hops_in(all)};
    const auto gaps = gaps_in(by, all);
    if (!hops.top()) return done(false, why_unknown(request_id, all) + gaps);
    add_client(by, std::move(hops),
               [done, gaps](const request_hops& whole) { done(true, explanation(whole) + gaps); });
  });
}

}  // namespace dunlin::worlds
