#include "apps/assembly/node_figures.hpp"

#include <algorithm>
#include <tuple>

namespace dunlin::assembly {

namespace {

figures to_figures(const google::protobuf::RepeatedPtrField<v1::Figure>& from) {
  figures all;
  for (const auto& one : from)
    all[one.name()][one.label()] += one.value();
  return all;
}

}  // namespace

coherence_status to_coherence(const v1::NodeStatus& from) {
  coherence_status status;
  status.name = from.name();
  if (from.has_queue()) {
    auto& queue = status.queue.emplace();
    queue.incarnation = from.queue().queue_incarnation();
    queue.count = to_figures(from.queue().figures());
    for (const auto& one : from.queue().backlogs())
      queue.backlogs.push_back(
          {one.node(), one.service(), one.rows(), one.in_flight(), one.silent_ms()});
  }
  for (const auto& one : from.subscribers())
    status.subscribers.push_back({one.service(),
                                  {one.subscribed().begin(), one.subscribed().end()},
                                  to_figures(one.figures())});
  for (const auto& one : from.caches())
    status.caches.push_back({one.service(), one.type(), one.mode(), to_figures(one.figures())});
  // They come in the order in which they answered.
  std::sort(status.caches.begin(), status.caches.end(), [](const auto& a, const auto& b) {
    return std::tie(a.service, a.type) < std::tie(b.service, b.type);
  });
  return status;
}

}  // namespace dunlin::assembly
