#pragma once

#include <fmt/format.h>

#include <gmock/gmock.h>

#include "messages/classes/policy.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/trials/classes/class_world.hpp"

namespace dunlin::testkit {

using classes::ClassOrder;
using testing::HasSubstr;
using testing::IsEmpty;
using shares = std::map<std::string, std::uint64_t>;

struct test_world : class_world {
  explicit test_world(const class_layout& layout = {}) : class_world(seeds(1).front(), layout) {
    std::cout << "DUNLIN_SEED=" << cluster.seed() << "\n";
  }

  std::string refusal(const ClassOrder& what) { return order_class(cluster, what).refusal(); }

  virtual_cluster::answer s3(const std::string& method, const std::string& key,
                             const std::string& query = {}, const std::string& body = {},
                             std::vector<http::header> headers = {}) {
    return cluster.call("a1", method, key.empty() ? "/data" : "/data/" + key, query, body,
                        std::move(headers));
  }

  std::string header(const std::string& key, const std::string& name,
                     const std::string& query = {}) {
    for (const auto& one : s3("HEAD", key, query).headers)
      if (one.name == name) return one.value;
    return {};
  }

  shares stored(const std::string& bucket = "data") {
    shares all;
    const auto report = order(class_order(ClassOrder::SHOW, bucket));
    for (const auto& one : report.shares())
      all[one.protection()] += one.bytes();
    return all;
  }

  void put_in_parts(const std::string& key, std::vector<http::header> headers = {}) {
    const auto begun = s3("POST", key, "uploads=", "", std::move(headers)).body;
    const auto start = begun.find("<UploadId>") + 10;
    const auto id = "uploadId=" + begun.substr(start, begun.find('<', start) - start);
    std::string parts;
    for (const auto number : {1, 2}) {
      const auto bytes = random_bytes(number == 1 ? 5U << 20U : 70'000);
      written[key] += bytes;
      for (const auto& one :
           s3("PUT", key, fmt::format("partNumber={}&{}", number, id), bytes).headers)
        if (one.name == "ETag")
          parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                               one.value);
    }
    ASSERT_EQ(
        s3("POST", key, id, "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>")
            .status,
        200);
  }
};

inline ClassOrder four_and_two() {
  return adding_class("coded", "data: 4 parity: 2 domain: RACK per_domain: 2");
}

}  // namespace dunlin::testkit
