// How fast repair restores a lost disk from peers with hard disks (docs/jobs.md).
// Pages and the budget are 256 times smaller than real ones, and each call takes its real time.
#include "apps/testkit/virtual_time.hpp"
#include "runtime/coding/stripe_fetch.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/topology/storage_keys.hpp"
#include "tests/support/storage_cluster.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <numeric>

namespace dunlin {
namespace repair_rate_test {

using namespace std::chrono_literals;
using span = std::chrono::nanoseconds;

constexpr std::uint64_t scale = 256, page_bytes = (1U << 20U) / scale, sets = 16;
constexpr span seek = 10ms, sync = 2 * seek, list_of_pages = 2ms;
constexpr double disk_bytes_per_second = 150e6;
/// 16 TB in a day.
constexpr double needed_mib_per_second = 177;

struct cluster_shape {
  std::size_t nodes = 0, disks = 0;
  bool is_coded = false;
  bool has_clients = false;  ///< of the peers, so that repair yields to them
};

/// All threads of a disk share its one head. Every read and every sync seeks.
struct hard_disk {
  testing::memory_disk bytes;
  std::shared_ptr<testing::map_tables> rows = std::make_shared<testing::map_tables>();
  span busy_until{};
  std::size_t unsynced = 0;
};

/// Node 0 belongs to all sets, and has lost their pages. Its first disk is new, and all other disks
/// are 80 % full.
class hard_disk_cluster {
public:
  explicit hard_disk_cluster(cluster_shape shape)
      : shape_(shape), time_(seed()), random_(seed()), nodes_(shape.nodes) {
    make_map();
    for (auto& one : nodes_)
      one.disks.resize(shape.disks);
    write_pages();
    for (std::size_t node = 0; node < shape.nodes; ++node)
      start(node);
    time_.driver().set_service([this](auto, caf::scheduled_actor& next) { return turn_of(next); });
  }
  hard_disk_cluster(const hard_disk_cluster&) = delete;
  hard_disk_cluster& operator=(const hard_disk_cluster&) = delete;
  ~hard_disk_cluster() {
    time_.driver().set_service(nullptr);
    for (auto& one : nodes_) {
      one.service.stop();
      caf::anon_send_exit(one.gate, caf::exit_reason::kill);
      caf::anon_send_exit(one.link, caf::exit_reason::kill);
      caf::anon_send_exit(one.server, caf::exit_reason::kill);
    }
    time_.run_for(1h);
  }

  /// Leaves out the first and the last tenth, in which the window fills and empties.
  double restored_mib_per_second() {
    const auto time_of = [&](std::uint64_t pages) {
      EXPECT_TRUE(time_.run_until([&] { return held() >= pages; }, 2min));
      return std::chrono::duration<double>(time_.now()).count();
    };
    if (shape_.has_clients) read_as_clients();
    const auto begin = time_of(lost_pages() / 10);
    const auto seconds = time_of(lost_pages() * 9 / 10) - begin;
    time_of(lost_pages());
    const auto rate = 0.8 * static_cast<double>(lost_pages() * stored_bytes() * scale) / seconds;
    std::cout << "DUNLIN_SEED=" << seed() << ": " << rate / (1U << 20U) << " MiB/s\n";
    return rate / (1U << 20U);
  }

private:
  struct member {
    std::deque<hard_disk> disks;
    std::unique_ptr<support::memory_bulk> bulk;
    links::page_link_service link;
    links::page_server_actor server;
    storage_service service;
    storage_node_actor gate;
    std::string a_page;  ///< that it holds
  };

  static std::uint64_t seed() {
    const auto* given = std::getenv("DUNLIN_SEED");
    return given != nullptr ? std::stoull(given) : 1;
  }
  static node_id name_of(std::size_t node) { return std::to_string(node); }
  std::uint64_t lost_pages() const { return shape_.is_coded ? 3200 : 1600; }
  std::uint64_t stored_bytes() const { return shape_.is_coded ? page_bytes / 4 : page_bytes; }
  std::size_t width() const { return shape_.is_coded ? 6 : 3; }
  std::uint64_t held() const {
    const auto pages = nodes_.front().service.pages.get();
    return pages && pages->held() > 0 ? pages->held() - 1 : 0;
  }
  std::uint32_t set_of(std::size_t index, std::size_t column) const {
    const auto number = static_cast<std::uint32_t>(index);
    if (!shape_.is_coded) return number;
    return classes::set_id(1, classes::set_kind::coded, number) +
           static_cast<std::uint32_t>(column);
  }
  std::size_t holder(std::size_t index, std::size_t column) const {
    const auto place = (index + column) % width();
    return place == 0 ? 0 : 1 + ((index * (width() - 1) + place - 1) % (shape_.nodes - 1));
  }

  void make_map() {
    map_.set_epoch(1);
    map_.set_object_replicas(3);
    auto& coded = *map_.mutable_classes()->add_all();
    coded.set_id(1);
    coded.set_data(4);
    coded.set_parity(2);
    for (std::size_t index = 0; index < sets; ++index)
      for (std::size_t column = 0; column < width(); ++column) {
        if (shape_.is_coded || column == 0) map_.add_replica_sets()->set_id(set_of(index, column));
        map_.mutable_replica_sets()->rbegin()->add_nodes(name_of(holder(index, column)));
      }
    router_ = time_.system().spawn([this]() -> partition_router_actor::behavior_type {
      return {[](const v1::RoutedCommand&) { return v1::CommandReply{}; },
              [](const v1::RoutedQuery&) { return v1::QueryReply{}; },
              [this](const v1::GetMap&) { return map_; }};
    });
  }

  shared_store open(hard_disk& disk) {
    return *extents::extent_store::open(disk.bytes, std::make_unique<testing::map_store>(disk.rows),
                                        clock_, random_, {.has_filter = true});
  }

  void write_pages() {
    std::vector<shared_store> stores;
    for (auto& one : nodes_)
      for (auto& disk : one.disks) {
        disk.bytes.room = {16'000'000'000'000, 3'200'000'000'000};
        stores.push_back(open(disk));
      }
    nodes_.front().disks.front().bytes.room = {16'000'000'000'000, 16'000'000'000'000};
    const auto whole = std::make_shared<const std::string>(page_bytes, 'x');
    const auto parts = shape_.is_coded ? coding::code{4, 2}.encode(*whole) : std::vector(3, whole);
    for (std::size_t n = 0; n < lost_pages(); ++n) {
      const auto page = random_.bytes(page_id_bytes);
      for (std::size_t column = 0; column < width(); ++column) {
        const auto node = holder(n % sets, column);
        if (node == 0) continue;
        nodes_[node].a_page = page;
        ASSERT_TRUE(stores[(node * shape_.disks) + (random_.next() % shape_.disks)]->append(
            {page, set_of(n % sets, column), {"bucket", "key", ""}, parts[column]}));
      }
    }
    const auto& kept = nodes_.front().a_page = random_.bytes(page_id_bytes);
    ASSERT_TRUE(stores[shape_.disks - 1]->append({kept, sets, {}, whole}));
    for (const auto& store : stores)
      ASSERT_TRUE(store->sync() && store->flush());
  }

  storage_service_options options_of(std::size_t node) {
    storage_service_options options;
    options.detached = false;
    options.repair.self = name_of(node);
    options.repair.fetches.rebuilt_per_second = topology::rebuild_settings().budget() / scale;
    options.repair.storage_at = [this](const node_id& name) {
      return nodes_.at(std::stoul(name)).gate;
    };
    options.repair.peers = [this, node] {
      std::map<node_id, std::uint64_t> connected;
      for (std::size_t peer = 1; node == 0 && peer < shape_.nodes; ++peer)
        connected[name_of(peer)] = 1;
      return connected;
    };
    return options;
  }

  /// Real lists also name the pages of the disks that node 0 still has. One page stands for them.
  caf::result<v1::ListPagesReply> padded_list(storage_node_actor::pointer self,
                                              const storage_node_service& node,
                                              v1::ListPages wish) {
    wish.set_items_max(std::max<std::uint32_t>(wish.items_max() / shape_.disks, 1));
    auto promise = self->make_response_promise<v1::ListPagesReply>();
    self->request(node, 1min, wish).then([this, promise](const v1::ListPagesReply& lost) mutable {
      v1::ListPagesReply all;
      for (std::size_t n = 0; n < lost.pages_size() * (shape_.disks - 1); ++n)
        all.add_pages()->set_page(nodes_.front().a_page);
      all.MergeFrom(lost);
      promise.deliver(all);
    });
    return promise;
  }

  storage_node_actor spawn_gate(const storage_node_service& node) {
    return time_.system().spawn(
        [this, node](storage_node_actor::pointer self) -> storage_node_actor::behavior_type {
          return {[](const v1::OpenTransfer&) {
                    ADD_FAILURE() << "Repair has asked for a ticket.";
                    return v1::Ticket{};
                  },
                  [](const v1::FreePages&) { return v1::FreePagesReply{}; },
                  [this, self, node](const v1::ListPages& x) { return padded_list(self, node, x); },
                  [](const v1::RepairPages&) { return v1::RepairPagesReply{}; },
                  [](const v1::GetStorageStatus&) { return v1::StorageStatus{}; }};
        });
  }

  void start(std::size_t node) {
    auto& one = nodes_[node];
    one.bulk = std::make_unique<support::memory_bulk>(handlers_, reach_);
    one.bulk->self = name_of(node);
    one.link = time_.system().spawn(links::page_link, name_of(node), one.bulk.get());
    storage_service_parts parts{{}, one.link, {router_}, &random_, &clock_};
    std::vector<extents::pool_disk> all;
    for (auto& disk : one.disks)
      all.push_back({std::to_string(all.size()), true, false,
                     [this, &disk] { return extents::opened_disk{open(disk)}; }});
    if (all.size() > 1)
      parts.pool = std::make_shared<extents::disk_pool>(std::move(all));
    else
      parts.store.set(open(one.disks.front()));
    one.service = spawn_storage_service(time_.system(), options_of(node), parts);
    one.server = time_.system().spawn(links::page_server, page_transfers_actor(one.service.node),
                                      links::page_server_options{});
    ASSERT_TRUE(links::serve_pages(*one.bulk, one.server));
    one.gate = spawn_gate(one.service.node);
    for (std::size_t place = 0; place < shape_.disks; ++place) {
      disk_of_[one.service.disks[place].writer.id()] = &one.disks[place];
      for (const auto& reader : one.service.disks[place].readers)
        disk_of_[reader.id()] = &one.disks[place];
    }
  }

  /// One read each second makes a node's background reads leave half of each disk's time.
  void read_as_clients() {
    page_transfer read;
    read.head.set_operation(v1::OpenTransfer::READ);
    read.head.mutable_grant();
    for (auto& one : nodes_) {
      read.head.set_ticket(random_.bytes(16));
      read.head.set_page(one.a_page);
      caf::anon_send(one.service.node, read);
    }
    time_.events().after(1s, [this] {
      if (held() < lost_pages()) read_as_clients();
    });
  }

  /// The indexes are in memory.
  span turn_of(caf::scheduled_actor& next) {
    const auto found = disk_of_.find(next.id());
    const auto* mail = found == disk_of_.end() ? nullptr : next.mailbox().peek();
    if (mail == nullptr) return {};
    auto& disk = *found->second;
    const auto& content = mail->content();
    const auto transfer = span(static_cast<std::int64_t>(
        1e9 * static_cast<double>(stored_bytes() * scale) / disk_bytes_per_second));
    span takes{};
    if (content.match_elements<v1::ListPages>()) return list_of_pages;
    if (content.match_elements<read_page>()) takes = seek + transfer;
    if (content.match_elements<caf::tick_atom>()) takes = sync;  // of the index
    if (content.match_elements<store_page>()) {
      takes = transfer;
      ++disk.unsynced;
    }
    if (disk.unsynced == extent_writer_options().batch_pages_max ||
        (disk.unsynced > 0 && content.match_elements<caf::flush_atom>())) {
      takes += sync;
      disk.unsynced = 0;
    }
    if (takes == span{}) return {};
    disk.busy_until = std::max(disk.busy_until, time_.now()) + takes;
    return disk.busy_until - time_.now();
  }

  cluster_shape shape_;
  testkit::virtual_time time_;
  crypto::seeded_random random_;
  testing::set_clock clock_;
  v1::ClusterMap map_;
  partition_router_actor router_;
  std::map<node_id, links::bulk_port::handler> handlers_;
  support::reachability reach_;
  std::deque<member> nodes_;
  std::map<caf::actor_id, hard_disk*> disk_of_;
};

double rate_of(cluster_shape shape) { return hard_disk_cluster(shape).restored_mib_per_second(); }

TEST(RepairRate, ThreeServersWithCopiesRestoreADiskInADayBesideClients) {
  EXPECT_GE(rate_of({.nodes = 3, .disks = 12, .has_clients = true}), needed_mib_per_second);
}

TEST(RepairRate, SixServersWithFourPlusTwoRestoreADiskInADay) {
  EXPECT_GE(rate_of({.nodes = 6, .disks = 12, .is_coded = true}), needed_mib_per_second);
}

TEST(RepairRate, SixServersWithFourPlusTwoNeedLongerBesideClients) {
  EXPECT_GE(rate_of({.nodes = 6, .disks = 12, .is_coded = true, .has_clients = true}), 120);
}

TEST(RepairRate, NineServersWithFourPlusTwoRestoreADiskInADayBesideClients) {
  EXPECT_GE(rate_of({.nodes = 9, .disks = 12, .is_coded = true, .has_clients = true}),
            needed_mib_per_second);
}

// The disks of one set could give 21 MiB/s. The new disk alone takes all pages.
TEST(RepairRate, ANodeWithOneDiskFetchesFromTheDisksOfManySetsAtOnce) {
  EXPECT_GE(rate_of({.nodes = 36, .disks = 1, .is_coded = true}), 85);
}

}  // namespace repair_rate_test
}  // namespace dunlin
