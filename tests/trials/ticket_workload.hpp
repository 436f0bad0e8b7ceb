/// TICKET WORKLOAD: a client that writes and reads at the storage nodes themselves, while the admin
/// token that seals its tickets is renewed (docs/decisions/0030 and 0034). A node takes a ticket
/// exactly if the token that sealed it counts there, and what was committed stays.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/http/relay.hpp"

#include <boost/json.hpp>

#include <functional>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace dunlin::testkit {

class ticket_workload {
public:
  explicit ticket_workload(virtual_cluster& cluster);

  /// Call when the cluster is whole.
  void begin();
  void stop() { stopped_ = true; }
  bool finished() const { return !busy_; }

  /// When the cluster is whole again: every object once more, by S3.
  void read_all();
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  /// Of one page, whatever the seed's size of pages.
  struct object {
    std::string path, bytes;
    bool committed = false;
  };
  using on_document = std::function<void(const boost::json::value&)>;
  using on_page = std::function<void(const http::whole_answer&)>;

  void next_object();
  void plan();
  void write_page(const boost::json::value& plan, std::size_t place, boost::json::object receipts);
  void commit(const boost::json::value& plan, const boost::json::object& receipts);
  void read_page(const boost::json::value& place);

  /// Goes on a while after it is answered with 200; else with another object.
  void ask_gateway(const std::string& method, const std::string& path, const std::string& query,
                   const std::string& body, const on_document& then);
  /// With a body it writes. No answer has the status 0.
  void ask_door(const boost::json::value& door, const std::string& ticket, const std::string& body,
                const on_page& then);
  void judge_door(const node_id& name, const std::vector<std::string>& tokens,
                  const std::string& ticket, int status);
  void later(std::function<void()> what);

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::shared_ptr<http::relay> doors_;
  std::vector<object> objects_;
  bool busy_ = false;
  bool stopped_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
