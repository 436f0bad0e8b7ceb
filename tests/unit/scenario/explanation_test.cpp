// X3: hops of several nodes become one tree, whatever their clocks show.
#include "apps/worlds/explanation.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace {

using namespace dunlin;

std::vector<v1::Hop> hops(const std::string& text) {
  v1::Inspected read;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &read));
  return {read.hops().begin(), read.hops().end()};
}

TEST(Explanation, JoinsAttemptsWithWhoServedThemAndTakesTheConnectionsLastPlacing) {
  worlds::request_hops all{"4A1F"};
  all.of_request["a1"] = hops(R"(
    hops { kind: ATTEMPT peer: "n1" instance: 2 error: 1 detail: "n2" age_us: 9900 took_us: 1000 }
    hops { kind: ATTEMPT peer: "n2" instance: 2 age_us: 8800 took_us: 3000 }
    hops { kind: CACHE what: "object" detail: "asked" age_us: 10000 took_us: 4300 }
    hops { kind: PAGE what: "read" peer: "n3" error: 10 age_us: 5000 took_us: 500 }
    hops { kind: REQUEST what: "GetObject" peer: "c:1" detail: "GET /b/k" first: 200 age_us: 10000 took_us: 7000 })");
  all.of_request["n2"] = hops(R"(
    hops { kind: SERVED peer: "a1" detail: "storage_node" age_us: 1 took_us: 100 }
    hops { kind: SERVED peer: "a1" detail: "partition" instance: 2 age_us: 77000000 took_us: 2300 })");
  all.of_client["b1"] = hops(R"(
    hops { kind: OFFER peer: "a1" instance: 1 first: 5 age_us: 900000 took_us: 900 }
    hops { kind: OFFER peer: "a2" instance: 1 first: 8 error: 13 what: "OVER_THRESHOLD" age_us: 2000 took_us: 400 }
    hops { kind: OFFER peer: "a1" instance: 2 first: 8 age_us: 1500 took_us: 300 })");
  EXPECT_EQ(worlds::explanation(all),
            R"(GET /b/k   200   7.0 ms   4A1F
                                                  at ms  took ms
b1 balancer                                                  0.8   placed the connection
  a2 admission, attempt 1                                    0.4   refused: over threshold
  a1 admission, attempt 2                                    0.3   accepted
a1 request GetObject                                0.0      7.0   from c:1
  cache object                                      0.0      4.3   asked
    n1 partition/2                                  0.1      1.0   not the leader; names n2
    n2 partition/2                                  1.2      3.0   wire 0.7
  n3 storage, read page 1                           5.0      0.5   damaged
)");
}

TEST(Explanation, GivesAnAttemptThatBeginsAsOneStepEndsToTheNextStep) {
  worlds::request_hops all{"4A1F"};
  all.of_request["a1"] = hops(R"(
    hops { kind: CACHE what: "user" detail: "asked" age_us: 3000 took_us: 1000 }
    hops { kind: ATTEMPT peer: "n1" age_us: 2000 took_us: 900 }
    hops { kind: CACHE what: "bucket" detail: "asked" age_us: 2000 took_us: 900 }
    hops { kind: REQUEST age_us: 3000 took_us: 2000 })");
  const auto text = worlds::explanation(all);
  EXPECT_GT(text.find("n1 partition/0"), text.find("cache bucket"));
}

}  // namespace
