#include "tests/trials/regions/proxy_reader.hpp"

#include "apps/testkit/node_clock.hpp"
#include "runtime/http/stream_relay.hpp"
#include "runtime/simulation/sim_stream.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

namespace dunlin::testkit {

using namespace std::chrono_literals;

proxy_reader::proxy_reader(virtual_cluster& world, const std::string& region) : world_(world) {
  auto& streams = world.network().streams();
  net_ = http::make_relay(streams.port("proxy"), streams.executor("proxy"), 64);
  proxy_ = spawn_metadata_proxy(
      world.time().system(),
      {.entrance = topology::parse_url("http://" + world.topology().nodes[0].s3->text()).value(),
       .region = region,
       .access_key = world.root().access_key,
       .secret = world.root().secret,
       .upstream = net_,
       .clock = std::make_shared<node_clock>(world.time()),
       .counts = std::make_shared<metrics>()});
}

proxy_reader::~proxy_reader() {
  caf::anon_send_exit(proxy_, caf::exit_reason::kill);
  net_->stop();
}

void proxy_reader::read(const std::string& path, const std::string& bytes) {
  const auto check_page = [seen = seen_, path, bytes](const result<http::whole_answer>& page) {
    if (page && page->head.status == 200 && (page->body.empty() || !bytes.starts_with(page->body)))
      seen->mistakes.push_back("a ticket gives other bytes of " + path);
  };
  const auto check_place = [seen = seen_, weak = std::weak_ptr(net_), path, size = bytes.size(),
                            check_page](auto& said) {
    const auto net = weak.lock();
    if (!net || !said.head || said.head->status >= 500) return;
    // A lookup that hangs at a crashed node may be repeated after the failover.
    if (said.head->status == 403 && said.body.find("has been revoked") != std::string::npos) return;
    if (said.head->status != 200)
      return seen->mistakes.push_back(
          fmt::format("{} is answered with {} {}", path, said.head->status, said.body));
    ++seen->answered;
    const boost::json::object place = boost::json::parse(said.body).as_object();
    if (place.at("size") != size)
      seen->mistakes.push_back("the proxy gives another size of " + path);
    const auto* runs = place.if_contains("runs");
    if (!runs || runs->as_array().empty()) return;
    const auto at =
        topology::parse_url(runs->at(0).at("nodes").at(0).at("url").as_string()).value().at;
    http::call_through(
        *net, {{{at.host, at.port}}},
        {"GET",
         "/v1/pages/0",
         {{"Host", "x"}, {"x-dunlin-ticket", runs->at(0).at("ticket").as_string().c_str()}}},
        "", 5s, check_page);
  };
  const auto soon = [&events = world_.time().events()](std::function<void()> what) {
    events.after({}, std::move(what));
  };
  caf::anon_send(proxy_, proxy_request{simulation::sim_exchange::make(
                             {{"GET", "/v1/objects" + path, {}, 0}, {}}, soon, check_place)});
}

}  // namespace dunlin::testkit
