#include "runtime/faults/faulty_ports.hpp"

#include <gmock/gmock.h>

#include <future>

namespace {

using namespace dunlin;
using testing::ElementsAre;
using testing::IsEmpty;

/// The far end of whatever is dialled.
class far_wire final : public links::wire,
                       public links::wire_port,
                       public std::enable_shared_from_this<far_wire> {
public:
  bool send(buffer frame) override {
    sent.push_back(*frame);
    if (*frame == "last") all_sent.set_value();
    return true;
  }
  void close() override { closed = true; }
  void start(events handlers) override { says = std::move(handlers); }
  std::string peer_certificate() const override { return {}; }

  result<void> listen(std::function<void(links::wire_ptr)>) override { return {}; }
  void dial(const node_id&, std::function<void(result<links::wire_ptr>)> done) override {
    done(links::wire_ptr{shared_from_this()});
  }
  void stop() override {}

  std::vector<std::string> sent;
  std::promise<void> all_sent;
  events says;
  bool closed = false;
};

class FaultyWires : public testing::Test {
protected:
  FaultyWires() {
    port->dial("n2", [this](result<links::wire_ptr> made) { near = *made; });
    near->start({[this](std::string_view frame) { heard.emplace_back(frame); }, [](ec) {}});
  }
  ~FaultyWires() override { by.stop(); }
  bool send(const std::string& frame) {
    return near->send(std::make_shared<const std::string>(frame));
  }

  faults::fault_switch by;
  std::shared_ptr<far_wire> far = std::make_shared<far_wire>();
  std::unique_ptr<links::wire_port> port = faults::make_faulty_wires(*far, by);
  links::wire_ptr near;
  std::vector<std::string> heard;
};

TEST_F(FaultyWires, HoldBothDirectionsWhileCutAndKeepTheOrderWhenHealed) {
  send("before");
  by.set({{"n2"}});
  send("during");
  far->says.frame("from afar");
  EXPECT_THAT(far->sent, ElementsAre("before"));
  EXPECT_THAT(heard, IsEmpty());
  by.set({});
  send("last");
  far->all_sent.get_future().wait();
  EXPECT_THAT(far->sent, ElementsAre("before", "during", "last"));
  EXPECT_THAT(heard, ElementsAre("from afar"));
}

TEST_F(FaultyWires, EndADelayAlsoForWhatWaitsAlready) {
  by.set({{}, {{"n2", std::chrono::hours{1}}}});
  send("last");
  EXPECT_THAT(far->sent, IsEmpty());
  by.set({});
  EXPECT_EQ(far->all_sent.get_future().wait_for(std::chrono::minutes{1}),
            std::future_status::ready);
}

TEST_F(FaultyWires, LetOtherPeersPassAndFailTheDialsOfOneThatIsCut) {
  by.set({{"n3"}});
  send("last");
  far->all_sent.get_future().wait();
  std::promise<ec> failure;
  port->dial("n3", [&](const result<links::wire_ptr>& made) { failure.set_value(made.error()); });
  EXPECT_EQ(failure.get_future().get(), ec::timed_out);
}

TEST_F(FaultyWires, RefuseOrBreakRatherThanHoldWithoutBound) {
  by.set({{"n2"}});
  const std::string large(faults::fault_switch::held_bytes_max / 2, 'x');
  EXPECT_TRUE(send(large));
  EXPECT_FALSE(send(large));
  far->says.frame(large);
  EXPECT_TRUE(far->closed);
}

}  // namespace
