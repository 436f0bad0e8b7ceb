// dunlin-library ENDPOINT BUCKET BYTES: prints the milliseconds of a put, a get and a cache hit of
// the installed library. The keys are in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
#include "runtime/monotonic.hpp"

#include <dunlin/cache.hpp>
#include <dunlin/client.hpp>

#include <chrono>
#include <cstdlib>
#include <exception>
#include <functional>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;

double milliseconds_of(const std::function<void()>& step) {
  step();
  const auto began = dunlin::monotonic_now();
  int steps = 0;
  for (; dunlin::monotonic_now() < began + 1s; ++steps)
    step();
  return (dunlin::monotonic_now() - began) / 1.0ms / steps;
}

std::string variable(const char* name) {
  const auto* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  if (value == nullptr) throw std::invalid_argument(std::string(name) + " is not set");
  return value;
}

void measure(const std::string& endpoint, const std::string& bucket, const std::string& body) {
  const auto key = variable("AWS_ACCESS_KEY_ID"), secret = variable("AWS_SECRET_ACCESS_KEY");
  const auto expect_body = [&](const auto& read) {
    if (read != body) throw std::runtime_error("a read has returned other bytes");
  };
  dunlin::client client(endpoint, key, secret);
  std::cout << milliseconds_of([&] { client.put(bucket, "library", body); }) << ' '
            << milliseconds_of([&] { expect_body(client.get(bucket, "library")); }) << ' ';
  dunlin::cache cache(endpoint, key, secret, bucket, "");
  std::cout << milliseconds_of([&] { expect_body(cache.get("library")); }) << '\n';
}

}  // namespace

int main(int count, char** arguments) try {
  const std::vector<std::string> all(arguments, arguments + count);
  measure(all.at(1), all.at(2), std::string(std::stoul(all.at(3)), 'x'));
  return 0;
} catch (const std::exception& problem) {
  std::cerr << "dunlin-library: " << problem.what() << '\n';
  return 1;
}
