/// PROXY READER: asks a metadata proxy for objects among the faults, and reads their first page.
#pragma once

#include "actors/metadata_proxy/metadata_proxy.hpp"
#include "apps/testkit/virtual_cluster.hpp"

namespace dunlin::testkit {

class proxy_reader {
public:
  proxy_reader(virtual_cluster& world, const std::string& region);
  proxy_reader(const proxy_reader&) = delete;
  ~proxy_reader();

  /// The object must exist with these bytes. A failure is allowed, but no wrong answer.
  void read(const std::string& path, const std::string& bytes);
  const std::vector<std::string>& mistakes() const { return seen_->mistakes; }
  std::uint64_t answered() const { return seen_->answered; }

private:
  struct observations {
    std::vector<std::string> mistakes;
    std::uint64_t answered = 0;
  };

  virtual_cluster& world_;
  std::shared_ptr<observations> seen_ = std::make_shared<observations>();
  std::shared_ptr<http::relay> net_;
  metadata_proxy_actor proxy_;
};

}  // namespace dunlin::testkit
