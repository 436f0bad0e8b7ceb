#include "apps/embedded/include/dunlin/test_cluster.hpp"

#include "apps/embedded/local_cluster.hpp"
#include "apps/embedded/simulated_door.hpp"
#include "apps/worlds/director.hpp"
#include "apps/worlds/live_world.hpp"
#include "apps/worlds/virtual_world.hpp"

#include <condition_variable>
#include <map>
#include <mutex>
#include <numeric>
#include <thread>
#include <utility>

namespace dunlin::testing {

namespace {

using namespace std::chrono_literals;
using worlds::fault_plan;
using worlds::impossible;
using worlds::life;

constexpr auto fault_lease = 5min;
constexpr auto renewal_interval = 10s;
constexpr auto patience = 60s;
constexpr auto look_interval = 20ms;

}  // namespace

struct test_cluster::parts {
  explicit parts(const options& wish) {
    const embedded::local_shape shape{wish.nodes, true};
    shape.check();
    wish.seed ? simulate(shape, *wish.seed) : start_members(shape);
    director.emplace(*world, 1, fault_lease);
    if (members) renewer = std::jthread{[this](const std::stop_token& stop) { renew(stop); }};
  }

  void start_members(const embedded::local_shape& shape) {
    auto& local = members.emplace(shape, "");
    root = {local.keys.access_key, local.keys.secret_key};
    for (const auto& node : local.of.nodes)
      endpoints[node.name] = "http://" + node.s3->text();
    const auto set_life = [&local](const node_id& name, life how, auto) {
      const auto number = static_cast<int>(local.of.find(name) - local.of.nodes.data());
      if (how == life::paused) throw impossible("only a simulated node can be paused; cut() it");
      try {
        how == life::runs ? local.start(number) : local.stop(number);
      } catch (const std::runtime_error& why) {
        throw impossible(why.what());
      }
    };
    world =
        worlds::open_live_world({local.of, assembly::read_token(local.of).value(), root, set_life});
  }

  void simulate(const embedded::local_shape& shape, std::uint64_t seed) {
    std::vector<std::uint16_t> ports(shape.ports());
    std::iota(ports.begin(), ports.end(), std::uint16_t{7000});  // nobody listens there
    auto made =
        worlds::virtual_world::open(shape.text(ports), seed, crypto::system_wall_clock{}.now_ms());
    root = made->root();
    for (const auto& node : made->cluster().nodes) {
      const auto forward = [this, &inner = *made, name = node.name](http::request head,
                                                                    std::string body) {
        return await<worlds::s3_answer>([&](auto done) {
          inner.forward(name, std::move(head), std::move(body),
                        crypto::system_wall_clock{}.now_ms(), done);
        });
      };
      endpoints[node.name] =
          doors.emplace_back(std::make_unique<embedded::simulated_door>(forward))->endpoint();
    }
    world = std::move(made);
  }

  /// The world runs only while somebody waits in it, and a test may do other things for long.
  void renew(const std::stop_token& stop) {
    std::mutex alone;
    std::unique_lock held{alone};
    for (std::condition_variable_any never;
         !never.wait_for(held, stop, renewal_interval, [&] { return stop.stop_requested(); });)
      await<std::string>([this](auto done) { director->change([](fault_plan&) {}, done); });
  }

  /// Runs the world until what `begin` has begun calls back.
  template <class Value, class Begin>
  Value await(Begin begin) {
    const std::scoped_lock held{guard};
    std::optional<Value> came;
    begin([&came](Value value, const auto&...) { came.emplace(std::move(value)); });
    world->run_until([&] { return came.has_value(); });
    return std::move(*came);
  }

  void change(const std::vector<node_id>& names, const std::function<void(fault_plan&)>& edit) {
    for (const auto& name : names)
      director->expect_node(name);
    const auto why_not = await<std::string>([&](auto done) { director->change(edit, done); });
    if (!why_not.empty()) throw impossible(why_not);
  }

  void set_life(const node_id& name, life how) {
    change({name}, [&](fault_plan& plan) { plan.set_life(name, how); });
  }

  worlds::world::time now() {
    const std::scoped_lock held{guard};
    return world->now();
  }

  std::mutex guard;  // of the world
  std::optional<embedded::local_cluster> members;
  std::unique_ptr<worlds::world> world;
  std::optional<worlds::director> director;
  testkit::credentials root;
  std::map<node_id, std::string> endpoints;
  // Last: their threads use the rest.
  std::vector<std::unique_ptr<embedded::simulated_door>> doors;
  std::jthread renewer;
};

test_cluster::test_cluster(options wish) : parts_{std::make_unique<parts>(wish)} { heal(); }
test_cluster::~test_cluster() = default;

std::string test_cluster::endpoint() const { return endpoint(embedded::door_node); }

std::string test_cluster::endpoint(const std::string& node) const {
  parts_->director->expect_node(node);
  return parts_->endpoints.at(node);
}

std::string test_cluster::access_key() const { return parts_->root.access_key; }
std::string test_cluster::secret_key() const { return parts_->root.secret; }

std::vector<std::string> test_cluster::nodes() const {
  auto names = parts_->director->nodes();
  std::erase(names, embedded::door_node);
  return names;
}

std::string test_cluster::leader(const std::string& bucket) {
  auto& director = *parts_->director;
  std::string why_not;
  const auto partition = parts_->await<std::optional<partition_id>>([&](auto done) {
    director.find_partition_of_bucket(bucket, [&why_not, done](auto found, const std::string& why) {
      why_not = why;
      done(found);
    });
  });
  if (!partition) throw impossible(why_not);
  std::optional<node_id> found;
  eventually(patience, [&] {
    found = parts_->await<std::optional<node_id>>(
        [&](auto done) { director.find_leader(*partition, done); });
    return found.has_value();
  });
  if (!found) throw impossible("nobody leads the partition of " + bucket);
  return *found;
}

void test_cluster::crash(const std::string& node) { parts_->set_life(node, life::crashed); }
void test_cluster::start(const std::string& node) { parts_->set_life(node, life::runs); }
void test_cluster::pause(const std::string& node) { parts_->set_life(node, life::paused); }
void test_cluster::resume(const std::string& node) { parts_->set_life(node, life::runs); }

void test_cluster::cut(const std::string& node) {
  parts_->change({node}, [&](fault_plan& plan) {
    for (const auto& other : parts_->director->nodes())
      plan.cut(node, other);
  });
}

void test_cluster::cut(const std::string& node, const std::string& other) {
  parts_->change({node, other}, [&](fault_plan& plan) { plan.cut(node, other); });
}

void test_cluster::slow(const std::string& node, std::chrono::milliseconds each_way) {
  if (each_way < 0s || each_way > 30s) throw impossible("a delay is 0 to 30 s");
  parts_->change({node}, [&](fault_plan& plan) { plan.slow[node] = each_way; });
}

void test_cluster::fill_disk(const std::string& node) {
  parts_->change({node}, [&](fault_plan& plan) { plan.full.insert(node); });
}

void test_cluster::lose_cache_updates(double fraction) {
  parts_->change({}, [&](fault_plan& plan) { plan.cache_update_loss = fraction; });
}

void test_cluster::heal() {
  parts_->change({}, [](fault_plan& plan) { plan = {}; });
  std::string why_not;
  const auto ready = eventually(patience, [&] {
    why_not = parts_->await<std::string>([&](auto done) { parts_->director->check_ready(done); });
    return why_not.empty();
  });
  if (!ready) throw impossible("the cluster is not ready: " + why_not);
}

void test_cluster::sleep(std::chrono::milliseconds time) {
  if (parts_->members) return std::this_thread::sleep_for(time);
  parts_->await<bool>([&](auto done) { parts_->world->after(time, [done] { done(true); }); });
}

bool test_cluster::eventually(std::chrono::milliseconds within,
                              const std::function<bool()>& holds) {
  for (const auto deadline = parts_->now() + within;; sleep(look_interval)) {
    try {
      if (holds()) return true;
    } catch (const std::exception&) {  // not yet
    }
    if (parts_->now() >= deadline) return false;
  }
}

}  // namespace dunlin::testing
