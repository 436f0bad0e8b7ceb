/// DISK SERVER: one storage node with several simulated disks, on virtual time. It fails the test
/// if an actor touches a disk or an index that is not its own, because that call could hang.
#pragma once

#include "actors/storage_node/storage_node.hpp"
#include "apps/testkit/virtual_time.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/simulation/sim_disk.hpp"
#include "runtime/storage/sqlite_store.hpp"
#include "tests/support/map_store.hpp"
#include "tests/support/memory_disk.hpp"

#include <gtest/gtest.h>
#include <caf/event_based_actor.hpp>

#include <cstdlib>
#include <deque>

namespace dunlin {

class disk_server {
public:
  using milliseconds = std::chrono::milliseconds;
  template <class Reply>
  using answer = std::shared_ptr<std::optional<result<Reply>>>;

  struct wanted {
    std::uint64_t bytes_max = 0;
    bool slow = false, drains = false;
  };
  struct drive {
    explicit drive(std::uint64_t seed) : bytes(seed) {}
    simulation::sim_disk bytes;
    milliseconds delay{};  ///< of each sync, and of each turn of a reader
    bool hangs = false;
    std::function<bool(simulation::disk_call)> fails{};
    std::uint64_t look_ups = 0;
  };

  explicit disk_server(std::uint64_t seed = usual_seed()) : time(seed), random_(seed) {
    for (std::uint64_t place = 0; place < 12; ++place)
      drives.emplace_back(seed * 12 + place).bytes.set_fault([this, place](auto call, auto&) {
        expect_own_actor(place);
        auto& fails = drives[place].fails;
        return fails && fails(call) ? std::optional(ec::io_error) : std::nullopt;
      });
    time.driver().set_observer([this](auto, caf::scheduled_actor& next) { running_ = next.id(); });
  }
  disk_server(const disk_server&) = delete;
  disk_server& operator=(const disk_server&) = delete;
  ~disk_server() {
    stop();
    run_for(std::chrono::hours(1));
  }

  /// Starts the node after a power failure, with these disks.
  void start(const std::vector<wanted>& file) {
    stop();
    std::vector<extents::pool_disk> all;
    for (const auto& one : file) {
      const auto place = all.size();
      drives[place].bytes.crash();
      all.push_back({std::to_string(place), one.slow, one.drains,
                     [this, place, one] { return open(place, one.bytes_max); }});
    }
    pool = std::make_shared<extents::disk_pool>(std::move(all));
    options.detached = false;
    options.repair.self = "a";
    options.repair.storage_at = [](const node_id&) { return storage_node_actor(); };
    options.repair.peers = [] { return std::map<node_id, std::uint64_t>(); };
    service = spawn_storage_service(time.system(), options, {{}, {}, {}, &random_, &clock_, pool});
    for (std::size_t place = 0; place < file.size(); ++place) {
      place_of_[service.disks[place].writer.id()] = place;
      for (const auto& reader : service.disks[place].readers)
        place_of_[reader.id()] = place;
    }
    apply_delays();
  }

  /// Must follow each change of a drive's delay or hanging.
  void apply_delays() {
    time.driver().set_service([this](auto, caf::scheduled_actor& next) { return delay_of(next); });
    run_for({});
  }

  void hang(std::size_t place, bool hangs = true) {
    drives[place].hangs = hangs;
    apply_delays();
  }

  void run_for(std::chrono::nanoseconds span) {
    time.run_for(span);
    running_ = 0;
  }

  template <class Reply, class Handle, class Request>
  answer<Reply> send(const Handle& to, const Request& request) {
    auto outcome = std::make_shared<std::optional<result<Reply>>>();
    time.system().spawn([=](caf::event_based_actor* self) {
      self->request(to, std::chrono::minutes(30), request)
          .then([=](const Reply& reply) { *outcome = reply; },
                [=](const caf::error& error) { *outcome = code_of(error); });
    });
    run_for({});
    return outcome;
  }

  static std::string page(std::size_t number) { return page_at(std::string(16, 'p'), number); }
  static buffer content(std::size_t number, std::size_t length) {
    return std::make_shared<const std::string>(length, static_cast<char>('a' + number % 26));
  }

  answer<accepted> write(std::size_t number, std::size_t length = 100) {
    lengths[number] = length;
    return send<accepted>(service.writer,
                          store_page{{page(number), 0, {}, content(number, length)}});
  }

  /// Writes new pages, one after the other.
  void fill(std::size_t pages, std::size_t length = 100) {
    for (; pages > 0; --pages)
      ASSERT_TRUE(is_done(write(lengths.size(), length)));
  }

  /// Reads as a client does.
  answer<page_answer> read(std::size_t number) {
    v1::OpenTransfer wish;
    wish.set_operation(v1::OpenTransfer::READ);
    wish.set_first_page(page(number));
    wish.set_pages(1);
    page_transfer transfer;
    transfer.head.set_operation(v1::OpenTransfer::READ);
    transfer.head.set_page(page(number));
    transfer.head.set_ticket(send<v1::Ticket>(service.node, wish)->value().value().secret());
    return send<page_answer>(service.node, transfer);
  }

  answer<v1::FreePagesReply> free(std::size_t first, std::size_t count = 1) {
    v1::FreePages wish;
    auto& range = *wish.add_ranges();
    range.set_first_page(page(first));
    range.set_pages(count);
    return send<v1::FreePagesReply>(service.node, wish);
  }

  template <class Reply>
  static bool is_done(const answer<Reply>& one) {
    return one->has_value() && (*one)->has_value();
  }

  std::uint64_t pages_on(std::size_t place) const { return pool->status().disks.at(place).pages; }
  bool lies_on(std::size_t place, std::size_t number) const {
    return pool->store_of(place)->holds(page(number));
  }
  std::size_t first_page_on(std::size_t place) const {
    return *page_distance(page(0), pool->store_of(place)->pages_after("", 1)->at(0).page);
  }

  void expect_all_once() const {
    EXPECT_EQ(pool->held(), lengths.size());
    for (const auto& [number, length] : lengths) {
      const auto found = pool->read(page(number), 0, 0);
      ASSERT_TRUE(found && *found->bytes == *content(number, length)) << "page " << number;
    }
  }

  std::deque<drive> drives;
  testkit::virtual_time time;
  bool uses_sqlite = false;
  storage_service_options options;
  std::shared_ptr<extents::disk_pool> pool;
  storage_service service;
  std::map<std::size_t, std::size_t> lengths;  ///< of the pages that were written, by number

private:
  struct watched_index : testing::map_store {
    watched_index(disk_server& of, std::size_t at)
        : map_store(std::make_shared<testing::map_tables>()), server(of), place(at) {}
    std::optional<std::string> get(table where, std::string_view key) override {
      server.expect_own_actor(place);
      ++server.drives[place].look_ups;
      return map_store::get(where, key);
    }
    void scan(table where, std::string_view from, const visitor& visit) override {
      server.expect_own_actor(place);
      map_store::scan(where, from, visit);
    }
    disk_server& server;
    std::size_t place;
  };

  static std::uint64_t usual_seed() {
    const auto* given = std::getenv("DUNLIN_SEED");
    const std::uint64_t seed = given != nullptr ? std::stoull(given) : 1;
    std::cout << "DUNLIN_SEED=" << seed << "\n";
    return seed;
  }

  void stop() {
    for (auto& one : drives)
      if (pool) one.bytes.crash();
    time.driver().set_service(nullptr);
    place_of_.clear();
    service.stop();
    run_for({});
    service = {};
    pool.reset();
  }

  void expect_own_actor(std::size_t place) const {
    if (running_ == 0 || place_of_.empty() || running_ == service.surveyor.id()) return;
    EXPECT_TRUE(place_of_.contains(running_) && place_of_.at(running_) == place)
        << "actor " << running_ << " has touched disk " << place;
  }

  std::chrono::nanoseconds delay_of(caf::scheduled_actor& next) const {
    constexpr std::chrono::hours for_ever{1};
    if (next.id() == service.surveyor.id())
      return std::ranges::any_of(drives, &drive::hangs) ? for_ever : std::chrono::hours{0};
    const auto found = place_of_.find(next.id());
    if (found == place_of_.end()) return {};
    const auto& one = drives[found->second];
    if (one.hangs) return for_ever;
    const auto* mail = next.mailbox().peek();
    const auto is_reader = next.id() != service.disks[found->second].writer.id();
    const auto syncs = mail != nullptr && mail->content().match_elements<caf::flush_atom>();
    return is_reader || syncs ? one.delay : milliseconds{0};
  }

  extents::opened_disk open(std::size_t place, std::uint64_t bytes_max) {
    auto& bytes = drives[place].bytes;
    std::unique_ptr<kv_store> index = std::make_unique<watched_index>(*this, place);
    if (uses_sqlite) {
      auto opened = sqlite_store::open(bytes, "index.sqlite");
      if (!opened) return {nullptr, "no index"};
      index = std::move(*opened);
    }
    auto store = extents::extent_store::open(bytes, std::move(index), clock_, random_,
                                             {.bytes_max = bytes_max, .has_filter = true});
    if (!store) return {nullptr, "no extents"};
    return {std::move(*store)};
  }

  testing::set_clock clock_;
  crypto::seeded_random random_;
  std::map<caf::actor_id, std::size_t> place_of_;
  caf::actor_id running_ = 0;
};

}  // namespace dunlin
