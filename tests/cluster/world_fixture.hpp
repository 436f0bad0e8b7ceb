/// Two regions on virtual time: east, the home, has n1 to n3; west has w1 to w3. An optional third
/// has s1 to s3.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/error.hpp"
#include "tests/cluster/topologies.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <caf/event_based_actor.hpp>

namespace dunlin::testkit {

using namespace std::chrono_literals;

inline const std::string east = "us-east-1", west = "eu-west-1";

inline std::string region_topology(const std::string& region, char letter, int base,
                                   const std::string& more) {
  auto text = fmt::format(
      "[cluster]\nname = \"{0}\"\nfolder = \"/{0}\"\n[s3]\nregion = \"{0}\"\ndomain = "
      "\"{0}.test\"\n"
      "[metadata]\npartitions = 1\n[objects]\npage_bytes = \"64KiB\"\nreplica_sets = 4\n{1}\n",
      region, more);
  for (int i = 1; i <= 3; ++i) {
    text += fmt::format(
        "[[node]]\nname = \"{}{}\"\nroles = [\"database\", \"storage\", \"access\", \"queue\"]\n",
        letter, i);
    for (int port = base + 10 * i;
         const auto* key : {"s3", "control", "bulk", "admin", "gate", "pages"})
      text += fmt::format("{} = \"127.0.0.1:{}\"\n", key, port++);
  }
  return text;
}

/// What an actor answers within a minute.
template <class Answer, class Role, class Question>
result<Answer> ask_role(virtual_cluster& in, const Role& whom, const Question& question) {
  const auto heard = std::make_shared<std::optional<result<Answer>>>();
  in.time().system().spawn([=](caf::event_based_actor* self) {
    self->request(whom, 60s, question)
        .then([heard](const Answer& said) { *heard = said; },
              [heard](const caf::error& why) { *heard = code_of(why); });
  });
  in.time().run_until([&] { return heard->has_value(); }, 70s);
  return heard->value_or(ec::timed_out);
}

inline std::string header_in(const virtual_cluster::answer& seen, std::string_view name) {
  const auto found = std::ranges::find(seen.headers, name, &http::header::name);
  return found == seen.headers.end() ? "" : found->value;
}

inline std::string element_in(const std::string& xml, const std::string& name) {
  const auto begin = xml.find("<" + name + ">");
  if (begin == xml.npos) return {};
  const auto from = begin + name.size() + 2;
  return xml.substr(from, xml.find('<', from) - from);
}

class two_regions : public virtual_cluster {
public:
  explicit two_regions(std::uint64_t seed, const std::string& more = {}, bool joins = true,
                       const std::string& third = {})
      : virtual_cluster{seed, shape_of(more, third)} {
    start_all();
    EXPECT_TRUE(wait_until_ready(30s));
    time().run_for(3s);
    if (joins) join();
  }

  v1::RegionReport order(const node_id& at, const std::string& action,
                         const std::string& word = {}) {
    v1::RegionOrder wish;
    wish.set_action(action);
    wish.set_region(word);
    wish.set_token(word);
    return ask_role<v1::RegionReport>(*this, envoy(at), wish).value();
  }
  void join() {
    EXPECT_EQ(order("w1", "join", order("n1", "invite", west).token()).refusal(), "");
    time().run_for(2s);
    EXPECT_TRUE(order("w2", "list").settled());
  }

  /// By the home's root user.
  credentials signer(const std::string& region, const std::string& service = "s3") const {
    return {root().access_key, root().secret, region, service};
  }
  answer as(const credentials& who, const node_id& through, const std::string& method,
            const std::string& path, const std::string& query = {}, const std::string& body = {},
            std::vector<http::header> headers = {}) {
    const auto heard = std::make_shared<std::optional<answer>>();
    send_as(
        who, through, method, path, query, body, [heard](const answer& it) { *heard = it; },
        std::move(headers));
    time().run_until([&] { return heard->has_value(); }, 120s);
    return heard->value_or(answer{});
  }
  static std::string constraint(const std::string& region) {
    return "<CreateBucketConfiguration><LocationConstraint>" + region +
           "</LocationConstraint></CreateBucketConfiguration>";
  }
  answer make(const node_id& through, const std::string& bucket, const std::string& region) {
    return call(through, "PUT", "/" + bucket, {}, constraint(region));
  }
  answer iam(const node_id& through, const std::string& form) {
    return as(signer(east, "iam"), through, "POST", "/", {}, form,
              {{"Content-Type", "application/x-www-form-urlencoded"}});
  }

  credentials add_user(const node_id& through, const std::string& name, bool may_use_s3 = true) {
    const auto expect = [&](const std::string& form) {
      const auto said = iam(through, form + "&UserName=" + name);
      EXPECT_EQ(said.status, 200) << said.body;
      return said.body;
    };
    expect("Action=CreateUser");
    if (may_use_s3)
      expect(R"(Action=PutUserPolicy&PolicyName=all&PolicyDocument=)"
             R"({"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}})");
    const auto made = expect("Action=CreateAccessKey");
    return {element_in(made, "AccessKeyId"), element_in(made, "SecretAccessKey"), west};
  }
  std::string troubles_in(const std::string& region) {
    std::string all;
    for (const auto& name : nodes_of(region))
      all += fmt::format("{}", fmt::join(status(name).troubles(), "; "));
    return all;
  }

  void cut_apart() { network().split({"n1", "n2", "n3"}, {"w1", "w2", "w3"}); }
  double sum_of(const std::string& region, const std::string& counter,
                const metrics::labels& with) {
    double sum = 0;
    for (const auto& name : nodes_of(region))
      sum += counted(name, counter, with);
    return sum;
  }
  std::uint64_t pages_in(const std::string& region) {
    std::uint64_t sum = 0;
    for (const auto& name : nodes_of(region))
      sum += pages(name)->status().pages;
    return sum;
  }

private:
  static knobs shape_of(const std::string& more, const std::string& third) {
    knobs shape;
    shape.topology = region_topology(east, 'n', 7100, more);
    shape.regions = {region_topology(west, 'w', 7200, more)};
    if (!third.empty()) shape.regions.push_back(region_topology(third, 's', 7300, more));
    return shape;
  }
};

}  // namespace dunlin::testkit
