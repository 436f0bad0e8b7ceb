#include "runtime/links/bulk/tls_bulk.hpp"

#include "runtime/sockets/big_endian.hpp"
#include "tests/support/raw_socket.hpp"
#include "tests/support/soon.hpp"
#include "tests/unit/links/two_nodes.hpp"

#include <algorithm>
#include <atomic>
#include <vector>

namespace tls_bulk_test {

using namespace dunlin;
using namespace dunlin::links;
using namespace dunlin::tests;
using namespace std::chrono_literals;

static buffer bytes(std::string of) { return std::make_shared<const std::string>(std::move(of)); }

struct TlsBulk : TwoNodes {
  tls_bulk_options options(const node_id& self) {
    tls_bulk_options made{
        .self = self, .listen = local(), .peers = {{"n1", local()}, {"n2", local()}}};
    if (secure) made.identity = of(self);
    return made;
  }

  void serve(bulk_port::handler requests) {
    there = make_tls_bulk(server_options.value_or(options("n1")), counts).value();
    ASSERT_TRUE(there->serve(std::move(requests)));
    auto mine = client_options.value_or(options("n2"));
    mine.peers["n1"] = local(there->port());
    here = make_tls_bulk(mine, counts).value();
  }

  void serve_echo() {
    serve([this](const node_id& peer, bulk_message request, bulk_port::answer reply) {
      view.change([&] { peers.push_back(peer); });
      reply(std::move(request));
    });
  }

  void ask(bulk_message request, std::chrono::milliseconds timeout = 5s,
           const node_id& peer = "n1") {
    here->exchange(peer, std::move(request), timeout, [this](result<bulk_message> got) {
      view.change([&] { answers.push_back(std::move(got)); });
    });
  }

  bool answered(std::size_t count) {
    return view.soon([&] { return answers.size() >= count; });
  }

  void TearDown() override {
    held.clear();
    if (here) here->stop();
    if (there) there->stop();
  }

  bool secure = true;
  std::optional<tls_bulk_options> server_options, client_options;
  shared_view view;
  std::vector<node_id> peers;
  std::vector<result<bulk_message>> answers;
  std::vector<bulk_port::answer> held;
  std::unique_ptr<tls_bulk_port> there, here;
};

TEST_F(TlsBulk, CarriesHeadsAndBodiesOfAllSizesBothWays) {
  serve_echo();
  std::size_t asked = 0;
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, std::size_t{20000},
                                 std::size_t{1} << 20, bulk_body_bytes_max}) {
    const std::string body(size, 'b');
    ask({std::string(std::min<std::size_t>(size, bulk_head_bytes_max), 'h'), bytes(body)});
    ASSERT_TRUE(answered(++asked));
    ASSERT_TRUE(answers.back()) << to_string(answers.back().error());
    EXPECT_EQ(answers.back()->head.size(), std::min<std::size_t>(size, bulk_head_bytes_max));
    if (size == 0)
      EXPECT_EQ(answers.back()->body, nullptr);
    else
      EXPECT_TRUE(*answers.back()->body == body);
  }
  EXPECT_EQ(peers, std::vector<node_id>(5, "n2"));
}

TEST_F(TlsBulk, F1ReachesANodeThatWasAddedAndLetsItIn) {
  there = make_tls_bulk(options("n7"), counts).value();
  ASSERT_TRUE(there->serve([this](const node_id& peer, bulk_message request, auto reply) {
    view.change([&] { peers.push_back(peer); });
    reply(std::move(request));
  }));
  here = make_tls_bulk(options("n2"), counts).value();
  ask({"h", bytes("b")}, 5s, "n7");
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers.back().error(), ec::not_found);
  here->add_peer("n7", local(there->port()));
  ask({"h", bytes("b")}, 5s, "n7");
  ASSERT_TRUE(answered(2));
  EXPECT_TRUE(answers.back());
}

TEST_F(TlsBulk, JoinsTheTwoPartsOfABody) {
  serve_echo();
  const auto lender = bytes("a front part");
  ask({"h", bytes(" and the rest"), false, std::string_view(*lender).substr(2, 5), lender});
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(*answers[0].value().body, "front and the rest");
}

TEST_F(TlsBulk, KeepsBodiesApartWhileSeveralThreadsReadAndWrite) {
  (server_options = options("n1"))->threads = 4;
  (client_options = options("n2"))->threads = 4;
  serve_echo();
  const auto body_of = [](std::size_t i) { return std::string(i * i * 7, static_cast<char>(i)); };
  for (std::size_t i = 1; i <= 200; ++i)
    ask({std::to_string(i), bytes(body_of(i))}, 60s);
  ASSERT_TRUE(view.soon([&] { return answers.size() == 200; }, 60s));
  for (const auto& one : answers)
    EXPECT_TRUE(*one.value().body == body_of(std::stoul(one->head)));
}

TEST_F(TlsBulk, ABusyThreadHoldsUpOnlyItsOwnConnection) {
  (client_options = options("n2"))->threads = 2;
  serve_echo();
  std::atomic<bool> is_busy = false;
  here->exchange("n1", {"", nullptr}, 5s, [](const auto&) {});
  here->exchange("n1", {"", nullptr}, 5s, [&](const auto&) {
    is_busy = true;
    answered(1);  // The thread stays in the strand of the first connection.
    is_busy = false;
  });
  ASSERT_TRUE(view.soon([&] { return is_busy.load(); }));
  std::atomic<bool> has_passed = false;
  // An exchange takes the second connection once that is ready and the first one has an exchange.
  EXPECT_TRUE(view.soon([&] {
    here->exchange("n1", {"", nullptr}, 5s, [&](const auto& got) {
      if (got && is_busy) has_passed = true;
    });
    return has_passed.load();
  }));
  view.change([&] { answers.emplace_back(ec::stopping); });
  here->stop();
}

TEST_F(TlsBulk, RefusesMessagesOverTheCapsBeforeTheyLeave) {
  serve_echo();
  ask({std::string(bulk_head_bytes_max + 1, 'h'), nullptr});
  ask({"", bytes(std::string(bulk_body_bytes_max + 1, 'b'))});
  ask({"", nullptr}, 1s, "n9");
  ASSERT_TRUE(answered(3));
  EXPECT_EQ(answers[0].error(), ec::invalid_argument);
  EXPECT_EQ(answers[1].error(), ec::invalid_argument);
  EXPECT_EQ(answers[2].error(), ec::not_found);
}

/// The client has one thread, and thus one connection in each lane.
struct HeldBulk : TlsBulk {
  HeldBulk() {
    server_options = options("n1");
    client_options = options("n2");
  }
  void serve_held() {
    serve([this](const node_id&, bulk_message, bulk_port::answer reply) {
      view.change([&] { held.push_back(std::move(reply)); });
    });
  }
  bool holds(std::size_t count) {
    return view.soon([&] { return held.size() == count; });
  }
  void reply(std::size_t to, bulk_message message = {"ok", nullptr}) {
    bulk_port::answer one;
    view.change([&] { one = held.at(to); });
    one(std::move(message));
  }
};

TEST_F(HeldBulk, HasManyPagesInFlightOnOneConnectionAndAnswersInAnyOrder) {
  server_options->accepted_max = 1;
  serve_held();
  const auto page = bytes(std::string(64u << 10, 'p'));
  std::vector<int> ended;
  for (int i = 0; i < 200; ++i)
    here->exchange("n1", {"", page}, 60s, [&, i](const result<bulk_message>& got) {
      view.change([&] { ended.push_back(got && got->head == std::to_string(i) ? i : -1); });
    });
  EXPECT_TRUE(holds(200));
  std::vector<int> backwards;
  for (auto i = held.size(); i-- > 0;) {
    reply(i, {std::to_string(i), nullptr});
    backwards.push_back(static_cast<int>(i));
  }
  EXPECT_TRUE(view.soon([&] { return ended.size() == 200; }));
  here->stop();
  EXPECT_EQ(ended, backwards);
}

TEST_F(HeldBulk, AStuckExchangeTimesOutAloneAndItsLateAnswerIsDropped) {
  serve_held();
  ask({"slow", nullptr}, 60s);
  ASSERT_TRUE(holds(1));
  ask({"stuck", nullptr}, 300ms);
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers[0].error(), ec::timed_out);
  ASSERT_TRUE(holds(2));
  reply(1, {"late", bytes(std::string(100'000, 'l'))});
  reply(0);
  ASSERT_TRUE(answered(2));
  EXPECT_EQ(answers[1].value().head, "ok");
}

TEST_F(TlsBulk, AStuckExchangeTimesOutWhileOthersKeepItsConnectionBusy) {
  serve([this](const node_id&, bulk_message request, bulk_port::answer reply) {
    if (request.head == "quick") return reply({});
    view.change([&] { held.push_back(std::move(reply)); });
  });
  ask({"quick", nullptr});
  ASSERT_TRUE(answered(1));
  ask({"stuck", nullptr}, 300ms);
  std::atomic<int> failed = 0;
  EXPECT_TRUE(view.soon([&] {
    here->exchange("n1", {"quick", nullptr}, 60s, [&](const auto& got) { failed += !got; });
    return answers.size() == 2;
  }));
  EXPECT_EQ(failed, 0);
  here->stop();
  EXPECT_EQ(answers.at(1).error(), ec::timed_out);
}

TEST_F(HeldBulk, BoundsTheNumberOfOpenAndWaitingExchanges) {
  client_options->limits.open.messages = 2;
  client_options->limits.waiting.messages = 3;
  serve_held();
  ask({"", nullptr});
  ask({"", nullptr});
  ASSERT_TRUE(holds(2));
  for (int i = 0; i < 4; ++i)
    ask({"", nullptr});
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_EQ(answers[0].error(), ec::overloaded);
  for (std::size_t i = 0; i < 5; ++i) {
    ASSERT_TRUE(holds(std::min<std::size_t>(i + 2, 5)));
    reply(i);
  }
  ASSERT_TRUE(answered(6));
  EXPECT_EQ(std::ranges::count_if(answers, [](const auto& one) { return one.has_value(); }), 5);
}

TEST_F(HeldBulk, BoundsTheBytesOfWritesAndLetsReadsPassThem) {
  client_options->limits.open.bytes = client_options->limits.waiting.bytes = 1000;
  serve_held();
  const auto page = bytes(std::string(600, 'p'));
  ask({"open", page});
  ASSERT_TRUE(holds(1));
  ask({"waits", page}, 100ms);
  ask({"refused", page});
  ask({"read", nullptr});
  ASSERT_TRUE(answered(2));
  EXPECT_EQ(answers[0].error(), ec::overloaded);
  EXPECT_EQ(answers[1].error(), ec::timed_out);
  EXPECT_TRUE(holds(2));
}

TEST_F(HeldBulk, BackgroundReadsTakeNoRoomFromOtherReads) {
  client_options->limits.open.messages = 1;
  serve_held();
  ask({"", nullptr, true});
  ask({"", nullptr, true});
  ASSERT_TRUE(holds(1));
  ask({"", nullptr});
  EXPECT_TRUE(holds(2));
}

TEST_F(HeldBulk, TheServerRefusesRequestsBeyondItsBounds) {
  server_options->limits.served = {3, 1000};
  serve_held();
  for (const std::size_t size : {600, 600, 1, 1, 1})
    ask({"", bytes(std::string(size, 'p'))});
  ASSERT_TRUE(answered(2));
  EXPECT_EQ(answers[0].error(), ec::overloaded);
  EXPECT_EQ(answers[1].error(), ec::overloaded);
  ASSERT_TRUE(holds(3));
  reply(0);
  ask({"", bytes(std::string(600, 'p'))});
  EXPECT_TRUE(holds(4));
  ask({"the only one on its connection", nullptr});
  EXPECT_TRUE(holds(5));
}

TEST_F(HeldBulk, GivesAnExchangeItsWholeTimeAfterTheWaitForRoom) {
  client_options->limits.open.messages = 1;
  serve_held();
  const auto began = std::chrono::steady_clock::now();
  ask({"runs", nullptr}, 300ms);
  ask({"waits", nullptr}, 1000ms);
  ASSERT_TRUE(answered(2));
  EXPECT_GE(std::chrono::steady_clock::now() - began, 1250ms);
}

TEST_F(HeldBulk, TellsEveryExchangeThatThePeerWasLost) {
  serve_held();
  for (int i = 0; i < 3; ++i)
    ask({"", nullptr});
  ASSERT_TRUE(holds(3));
  there->stop();
  ASSERT_TRUE(answered(3));
  for (const auto& one : answers)
    EXPECT_EQ(one.error(), ec::peer_lost);
  reply(0);
}

TEST_F(HeldBulk, EndsExchangesWhenItStops) {
  client_options->limits.open.messages = 1;
  serve_held();
  ask({"", nullptr});
  ask({"", nullptr});
  ASSERT_TRUE(holds(1));
  here->stop();
  EXPECT_EQ(answers.size(), 2u);
  ask({"", nullptr});
  EXPECT_EQ(answers.at(2).error(), ec::stopping);
}

TEST_F(TlsBulk, TellsAtOnceThatAHandlerForgotItsRequest) {
  serve([](const node_id&, bulk_message, bulk_port::answer) {});
  ask({"", nullptr}, 60s);
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers[0].error(), ec::peer_lost);
}

TEST_F(TlsBulk, DoesNotUseAPooledConnectionThatThePeerHasClosed) {
  server_options = options("n1");
  server_options->accepted_idle_timeout = 50ms;
  serve_echo();
  for (std::size_t i = 1; i <= 5; ++i) {
    ask({"", nullptr});
    ASSERT_TRUE(answered(i));
    ASSERT_TRUE(answers.back()) << to_string(answers.back().error());
    if (i == 2) view.soon([] { return false; }, 120ms);  // until the server has closed it
  }
}

TEST_F(TlsBulk, SaysUnavailableWhenNobodyListens) {
  serve_echo();
  there->stop();
  there.reset();
  ask({"", nullptr});
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers[0].error(), ec::unavailable);
}

TEST_F(TlsBulk, RefusesStrangers) {
  client_options = options("n2");
  client_options->identity = stranger("n2");
  serve_echo();
  ask({"", nullptr});
  ASSERT_TRUE(answered(1));
  EXPECT_TRUE(answers[0].has_error());
  EXPECT_TRUE(peers.empty());
}

struct PlainBulk : TlsBulk {
  PlainBulk() { secure = false; }
};

// Bad input, row 25.
TEST_F(PlainBulk, ClosesOnLengthsOverTheCapsAndOnHttp) {
  serve_echo();
  for (const auto& garbage :
       {std::string("\0\0\x40\x01\0\0\0\0", 8), std::string("\0\0\0\0\0\x40\0\x01", 8),
        std::string(8, '\xff'), std::string("GET / HTTP/1.1\r\n\r\n")}) {
    raw_socket socket{there->port()};
    socket.say(garbage);
    EXPECT_TRUE(socket.ends());
  }
  EXPECT_TRUE(peers.empty());
}

TEST_F(PlainBulk, EndsConnectionsThatStallInMidMessage) {
  server_options = options("n1");
  server_options->transfer_timeout = 100ms;
  serve_echo();
  raw_socket socket{there->port()};
  socket.say(std::string("\0\0\0\x05\0\0\0\0he", 10));
  EXPECT_TRUE(socket.ends());
}

TEST_F(PlainBulk, CarriesBodiesToo) {
  serve_echo();
  ask({"h", bytes(std::string(1u << 20, 'p'))});
  ASSERT_TRUE(answered(1));
  ASSERT_TRUE(answers[0]);
  EXPECT_EQ(answers[0]->body->size(), 1u << 20);
}

// ---- the bytes on the connection ----

static std::string numbers(std::initializer_list<std::size_t> all) {
  std::string text;
  for (const auto one : all)
    sockets::append_big_endian(text, static_cast<std::uint32_t>(one));
  return text;
}
static std::string single(const std::string& head, const std::string& body = {}) {
  return numbers({head.size(), body.size()}) + head + body;
}
static std::string numbered(std::size_t number, std::size_t kind, const std::string& head = {}) {
  return numbers({head.size(), 0, number, kind}) + head;
}
static const auto offer = single("\7numbered?"), consent = single("\7numbered");

static bool hears(raw_socket& socket, const std::string& expected) {
  const auto heard = socket.hear_bytes(expected.size());
  socket.forget();
  return heard == expected;
}

TEST_F(PlainBulk, ClosesAConnectionThatDoesNotBeginWithTheOffer) {
  serve_echo();
  raw_socket socket{there->port()};
  socket.say(single("one", "body"));
  EXPECT_TRUE(socket.ends());
}

TEST_F(PlainBulk, ClosesOnAFrameOfAnUnknownKind) {
  serve_echo();
  raw_socket socket{there->port()};
  socket.say(offer + numbered(5, 1));
  EXPECT_TRUE(hears(socket, consent + numbered(5, 1)));
  socket.say(numbered(6, 4));
  EXPECT_TRUE(socket.ends());
}

TEST_F(PlainBulk, HoldsBoundedAnswersForAPeerThatDoesNotRead) {
  (server_options = options("n1"))->limits.answers.bytes = 8u << 20;
  const auto page = bytes(std::string(bulk_body_bytes_max, 'p'));
  std::atomic<int> served = 0;
  serve([&](const node_id&, bulk_message, const bulk_port::answer& reply) {
    reply({"", page});
    ++served;
  });
  raw_socket socket{there->port(), 4096};
  auto requests = offer;
  for (std::size_t number = 1; number <= 50; ++number)
    requests += numbered(number, 0);
  socket.say(requests);
  EXPECT_TRUE(view.soon([&] { return served == 50; }));
  EXPECT_LE(page.use_count(), 1 + 2);
  there->stop();
}

/// The test plays the serving node.
struct ScriptedPeer : PlainBulk {
  void connect() {
    auto mine = client_options.value_or(options("n2"));
    mine.peers["n1"] = local(listener.port());
    here = make_tls_bulk(mine, counts).value();
  }
  std::unique_ptr<raw_socket> accept(const std::string& answer_to_offer) {
    auto socket = listener.accept();
    EXPECT_TRUE(hears(*socket, offer));
    socket->say(answer_to_offer);
    return socket;
  }

  raw_listener listener;
};

TEST_F(ScriptedPeer, IsUnavailableIfItDoesNotConsent) {
  connect();
  ask({"a", nullptr}, 60s);
  const auto peer = accept(single("no"));
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers[0].error(), ec::unavailable);
}

TEST_F(ScriptedPeer, AnOverdueAnswerCountsIfItWaitedBehindOthers) {
  connect();
  ask({"a", nullptr}, 60s);
  const auto peer = accept(consent);
  EXPECT_TRUE(hears(*peer, numbered(1, 0, "a")));
  ask({"b", nullptr}, 1s);
  // The connection stays busy until the probe arrives.
  while (!peer->hear(numbered(2, 1), 20).ends_with(numbered(2, 1)))
    ASSERT_TRUE(peer->say(numbered(99, 0, "another answer")));
  peer->say(numbered(2, 0, "re b") + numbered(2, 1));
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers[0].value().head, "re b");
}

TEST_F(ScriptedPeer, ClosesAConnectionThatDoesNotReturnItsProbe) {
  (client_options = options("n2"))->probe_timeout = 100ms;
  connect();
  ask({"long", nullptr}, 60s);
  const auto dead = accept(consent);
  EXPECT_TRUE(hears(*dead, numbered(1, 0, "long")));
  ask({"short", nullptr}, 100ms);
  ASSERT_TRUE(answered(2));
  EXPECT_EQ(answers[0].error(), ec::timed_out);
  EXPECT_EQ(answers[1].error(), ec::peer_lost);
  EXPECT_TRUE(dead->ends());
}

TEST_F(ScriptedPeer, APeerThatDoesNotAnswerTheOfferIsUnavailable) {
  (client_options = options("n2"))->connect_timeout = 100ms;
  connect();
  ask({"", nullptr}, 60s);
  ASSERT_TRUE(answered(1));
  EXPECT_EQ(answers[0].error(), ec::unavailable);
}

}  // namespace tls_bulk_test
