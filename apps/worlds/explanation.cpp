#include "apps/worlds/explanation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

namespace dunlin::worlds {

namespace {

using v1::Hop;

double milliseconds(std::uint64_t us) { return static_cast<double>(us) / 1000; }
ec error_of(const Hop& hop) { return static_cast<ec>(hop.error()); }

/// "OVER_THRESHOLD", "not_leader": as words.
std::string spoken(std::string_view name) {
  std::string words;
  for (const auto c : name)
    words += c == '_' ? ' ' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return words;
}

/// Ages count back from one moment, so the greater one began first. Both were rounded down.
bool lies_within(const Hop& inner, const Hop& outer) {
  constexpr std::uint64_t rounding_us = 2;
  return inner.age_us() <= outer.age_us() &&
         inner.age_us() + outer.took_us() + rounding_us >= outer.age_us() + inner.took_us();
}

class tree {
public:
  explicit tree(const request_hops& hops) : hops_{hops}, top_{*hops.top()} {
    const auto& own = hops_.of_request.at(top_.node);
    own_.assign(own.begin(), own.end());
    std::ranges::stable_sort(own_, std::ranges::greater{}, &Hop::age_us);
  }

  std::string text() {
    const auto& whole = top_.hop;
    if (whole.what().empty() && error_of(whole) == ec::refused) return refusal();
    auto title = whole.detail();
    if (whole.what() != "NFS")  // whose detail includes the status
      title += whole.first() > 0 ? fmt::format("   {}", whole.first()) : "   no answer";
    text_ = fmt::format("{}   {:.1f} ms   {}\n", title, milliseconds(whole.took_us()), hops_.id);
    text_ += fmt::format("{:<46}{:>9}{:>9}\n", "", "at ms", "took ms");
    add_connection();
    line(0, fmt::format("{} request {}", top_.node, whole.what()), &whole, whole.took_us(),
         "from " + whole.peer());
    for (const auto& one : own_)
      add_step(one);
    add_change();
    return text_;
  }

private:
  /// `timed`: a hop of the request's own node, whose beginning is shown.
  void line(std::size_t depth, const std::string& label, const Hop* timed, std::uint64_t took_us,
            const std::string& remark) {
    const auto at = timed && timed->age_us() <= top_.hop.age_us()
                        ? fmt::format("{:.1f}", milliseconds(top_.hop.age_us() - timed->age_us()))
                        : "";
    text_ += fmt::format("{:<46}{:>9}{:>9.1f}{}\n", std::string(2 * depth, ' ') + label, at,
                         milliseconds(took_us), remark.empty() ? "" : "   " + remark);
  }

  static std::string outcome(const Hop& hop, std::string otherwise = {}) {
    return hop.error() == 0 ? std::move(otherwise) : spoken(to_string(error_of(hop)));
  }

  // ---- the connection ----

  /// The offers that ended with this access node; the newest such, since ports are used again.
  void add_connection() {
    for (const auto& [balancer, offers] : hops_.of_client) {
      const auto taken = std::find_if(offers.rbegin(), offers.rend(), [&](const Hop& one) {
        return one.error() == 0 && one.peer() == top_.node;
      });
      if (taken == offers.rend()) continue;
      std::vector<Hop> placing;
      for (auto one = taken; one != offers.rend() && one->first() == taken->first(); ++one) {
        if (one != taken && one->error() == 0) break;
        placing.insert(placing.begin(), *one);
      }
      const auto began = placing.front().age_us();
      line(0, balancer + " balancer", nullptr, began - taken->age_us() + taken->took_us(),
           taken->detail().empty() ? "placed the connection" : "moved the connection");
      for (const auto& one : placing)
        line(1, fmt::format("{} admission, attempt {}", one.peer(), one.instance()), nullptr,
             one.took_us(), verdict(one));
      return;
    }
  }

  /// The balancer itself has answered. Its hop has the number of the connection in `last`.
  std::string refusal() {
    text_ = fmt::format(
        "{} balancer answered 503, because no access node accepted the connection from {}   {}\n",
        top_.node, top_.hop.peer(), hops_.id);
    const auto without_attempts = text_.size();
    if (const auto offers = hops_.of_client.find(top_.node); offers != hops_.of_client.end())
      for (const auto& one : offers->second)
        if (one.first() == top_.hop.last())
          line(1, fmt::format("{} admission, attempt {}", one.peer(), one.instance()), nullptr,
               one.took_us(), verdict(one));
    if (text_.size() == without_attempts)
      text_ += "  it made no attempt, because no access node was reachable\n";
    return text_;
  }

  static std::string verdict(const Hop& offer) {
    if (offer.error() == 0) return "accepted";
    if (offer.what().empty()) return "no answer: " + outcome(offer);
    return "refused: " + spoken(offer.what());
  }

  // ---- the request ----

  void add_step(const Hop& step) {
    if (step.kind() == Hop::PAGE)
      line(1, fmt::format("{} storage, {} page {}", step.peer(), step.what(), step.first() + 1),
           &step, step.took_us(), outcome(step));
    if (step.kind() != Hop::CACHE && step.kind() != Hop::ROUTER) return;
    line(1, (step.kind() == Hop::CACHE ? "cache " : "router ") + step.what(), &step, step.took_us(),
         outcome(step, step.detail()));
    if (step.detail() == "held") return;
    for (const auto& one : own_)
      if (one.kind() == Hop::ATTEMPT && lies_within(one, step) && shown_.insert(&one).second)
        line(2, fmt::format("{} partition/{}", one.peer(), one.instance()), &one, one.took_us(),
             remark_on(one));
  }

  std::string remark_on(const Hop& attempt) {
    auto words = outcome(attempt);
    if (error_of(attempt) == ec::not_leader)
      words = attempt.detail().empty() ? "not the leader, and knows none"
                                       : "not the leader; names " + attempt.detail();
    const auto* served = served_for(attempt);
    if (!served) return words;
    const auto wire = attempt.took_us() - std::min(attempt.took_us(), served->took_us());
    return fmt::format("{}{}wire {:.1f}", words, words.empty() ? "" : "; ", milliseconds(wire));
  }

  /// The callee's first hop of that outcome which belongs to no earlier attempt.
  const Hop* served_for(const Hop& attempt) {
    const auto there = hops_.of_request.find(attempt.peer());
    if (there == hops_.of_request.end()) return nullptr;
    for (const auto& one : there->second)
      if (one.kind() == Hop::SERVED && one.peer() == top_.node && one.detail() == "partition" &&
          one.instance() == attempt.instance() && one.error() == attempt.error() &&
          shown_.insert(&one).second)
        return &one;
    return nullptr;
  }

  // ---- afterwards ----

  void add_change() {
    const auto change = hops_.change();
    if (!change) return;
    for (const auto& [leader, some] : hops_.of_change)
      for (const auto& one : some) {
        if (one.kind() != Hop::ANNOUNCED) continue;
        line(0, fmt::format("{} announcer/{} to {} queue", leader, change->partition(), one.peer()),
             nullptr, one.took_us(), outcome(one, fmt::format("tick {}", change->tick())));
        add_hearers(one.peer());
      }
  }

  void add_hearers(const node_id& queue) {
    for (const auto& [node, some] : hops_.of_change)
      if (std::ranges::any_of(some, [&](const Hop& one) {
            return one.kind() == Hop::HEARD && one.peer() == queue;
          }))
        text_ += fmt::format("{:<67}heard of it\n", fmt::format("  {} cache_update", node));
  }

  const request_hops& hops_;
  request_hops::whole top_;
  std::vector<Hop> own_;  // of the access node, as they began
  std::set<const Hop*> shown_;
  std::string text_;
};

}  // namespace

std::optional<request_hops::whole> request_hops::top() const {
  for (const auto& [node, hops] : of_request)
    for (const auto& one : hops)
      if (one.kind() == Hop::REQUEST) return whole{node, one};
  return {};
}

std::optional<v1::GetHops::Change> request_hops::change() const {
  std::optional<v1::GetHops::Change> last;
  for (const auto& [node, hops] : of_request)
    for (const auto& one : hops)
      if (one.kind() == Hop::ROUTER && one.first() > 0) {
        last.emplace().set_partition(one.instance());
        last->set_tick(one.first());
      }
  return last;
}

std::string explanation(const request_hops& hops) { return tree{hops}.text(); }

}  // namespace dunlin::worlds
