#include "apps/testkit/virtual_targets.hpp"

namespace dunlin::testkit {

class virtual_targets::node_port final : public outlets::port,
                                         public std::enable_shared_from_this<node_port> {
public:
  explicit node_port(virtual_targets& world) : world_(world) {}

  void publish(const std::string& target, outlets::message what,
               std::function<void(outlets::outcome)> done) override {
    if (is_stopped_) return;
    waiting_[++last_call_] = std::move(done);
    const auto under = world_.faults[target];
    const std::chrono::microseconds way(
        under == fault::hangs
            ? 10'000'000
            : 200 + (world_.random_() % (under == fault::slow ? 2'000'000 : 2000)));
    world_.events_.after(
        way, [self = shared_from_this(), call = last_call_, target, what = std::move(what), under] {
          const auto said = self->world_.arrive(target, what, under);
          if (const auto one = self->waiting_.extract(call)) one.mapped()(said);
        });
  }

  void consume(const std::string& target, std::vector<std::string> topics,
               std::function<void(std::string)> take) override {
    for (const auto& topic : topics)
      takers[{target, topic}] = take;
  }

  void stop() override {
    is_stopped_ = true;
    waiting_.clear();
    takers.clear();
  }

  std::map<std::pair<std::string, std::string>, std::function<void(std::string)>> takers;

private:
  virtual_targets& world_;
  std::map<std::uint64_t, std::function<void(outlets::outcome)>> waiting_;
  std::uint64_t last_call_ = 0;
  bool is_stopped_ = false;
};

std::shared_ptr<outlets::port> virtual_targets::open_port() {
  auto made = std::make_shared<node_port>(*this);
  std::erase_if(ports_, [](const auto& one) { return one.expired(); });
  ports_.push_back(made);
  return made;
}

outlets::outcome virtual_targets::arrive(const std::string& target, const outlets::message& what,
                                         fault under) {
  using outlets::verdict;
  if (under >= fault::hangs || (under == fault::flaky && random_() % 2 == 0))
    return {verdict::later, "the simulated target is down"};
  if (consumer && !consumer(target, what))
    return {verdict::refused, "the simulated target refuses the message"};
  for (const auto& one : ports_)
    if (const auto port = one.lock(); port && port->takers.contains({target, what.topic}))
      port->takers.at({target, what.topic})(what.body);
  if (under == fault::loses_answers) return {verdict::later, "the simulated target has hung up"};
  return {.warning = warnings[target]};
}

}  // namespace dunlin::testkit
