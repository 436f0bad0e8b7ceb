#include "runtime/http/stream_relay.hpp"

#include "runtime/http/relay_lane.hpp"
#include "runtime/http/repeated.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>

#include <atomic>
#include <map>
#include <set>

namespace dunlin::http {

namespace {

constexpr std::chrono::seconds dial_time{2};
constexpr std::size_t doors_tried_max = 3;
/// Of so many trips one asks a door that has failed first, to learn that it is back.
constexpr std::size_t second_chance = 256;

class stream_relay final : public relay, public std::enable_shared_from_this<stream_relay> {
public:
  stream_relay(std::shared_ptr<sockets::stream_port> port, boost::asio::any_io_executor strand,
               std::size_t trips_max)
      : port_{std::move(port)}, strand_{std::move(strand)}, trips_max_{trips_max} {}

  void pass(relay_order order, std::function<void(relayed)> done) override {
    if (stopped_) return done({0, ec::unavailable});
    if (trips_.fetch_add(1) >= trips_max_) {
      --trips_;
      return done({0, ec::overloaded});
    }
    auto trip = std::make_shared<relay_trip>(relay_trip{std::move(order), std::move(done)});
    boost::asio::post(strand_, [self = shared_from_this(), trip] {
      self->order_doors(*trip);
      self->set_off(trip, ec::unavailable);
    });
  }

  void stop() override {
    if (stopped_.exchange(true)) return;
    boost::asio::post(strand_, [self = shared_from_this()] {
      for (const auto& lane : self->lanes_)
        lane->close();
    });
  }

private:
  using lane_ptr = std::shared_ptr<relay_lane>;

  static std::string key_of(const sockets::endpoint& door, const destination& of) {
    return door.host + ':' + std::to_string(door.port) + ' ' + of.authority + ' ' +
           of.other_authority + ' ' + of.own_authority;
  }

  static bool accepts(const destination& to, const std::string& shown) {
    return to.authority.empty() || shown == to.authority ||
           (!shown.empty() && shown == to.other_authority);
  }

  void order_doors(relay_trip& trip) {
    auto& to = trip.order.to;
    if (to.doors.empty()) return;
    std::rotate(to.doors.begin(), to.doors.begin() + ++turn_ % to.doors.size(), to.doors.end());
    if (turn_ % second_chance != 0)
      std::stable_partition(to.doors.begin(), to.doors.end(),
                            [&](const auto& door) { return !failed_.contains(key_of(door, to)); });
  }

  void finish(const trip_ptr& trip, const relayed& outcome) {
    --trips_;
    std::exchange(trip->done, nullptr)(outcome);
  }

  /// Through the next door; `so_far` if there is none.
  void set_off(const trip_ptr& trip, ec so_far) {
    const auto& to = trip->order.to;
    if (stopped_ || trip->tries >= std::min(to.doors.size(), doors_tried_max))
      return finish(trip, {0, so_far});
    const auto door = to.doors[trip->tries++];
    for (auto& resting = resting_[key_of(door, to)]; !resting.empty();) {
      const auto lane = std::move(resting.back());
      resting.pop_back();
      if (lane->open()) return lane->carry(trip);
    }
    boost::asio::co_spawn(
        strand_,
        [self = shared_from_this(), trip, door, so_far] { return self->dial(trip, door, so_far); },
        boost::asio::detached);
  }

  boost::asio::awaitable<void> dial(trip_ptr trip, sockets::endpoint door, ec so_far) {
    const auto key = key_of(door, trip->order.to);
    const auto made = co_await port_->dial(strand_, door, dial_time);
    const bool stranger = made && !accepts(trip->order.to, (*made)->peer_authority());
    if (!made || stranger || stopped_) {
      if (made) (*made)->close();
      failed_.insert(key);
      co_return set_off(trip, stranger && so_far == ec::unavailable ? ec::refused : so_far);
    }
    const auto lane = std::make_shared<relay_lane>(
        *made,
        [weak = weak_from_this(), key](const lane_ptr& from, trip_ptr ended, relayed outcome) {
          if (const auto self = weak.lock()) return self->on_end(key, from, ended, outcome);
          from->close();
        });
    lanes_.push_back(lane);
    lane->carry(std::move(trip));
  }

  void on_end(const std::string& key, const lane_ptr& lane, const trip_ptr& trip,
              const relayed& outcome) {
    auto& resting = resting_[key];
    if (!trip) {
      std::erase(resting, lane);
      return void(std::erase(lanes_, lane));
    }
    if (lane->open()) resting.push_back(lane);
    if (!outcome.failure || outcome.by_client) {
      failed_.erase(key);
      return finish(trip, outcome);
    }
    failed_.insert(key);
    for (const auto& other : resting)
      other->close();
    auto& head = trip->order.head;
    const bool harmless =
        (head.method == "GET" || head.method == "HEAD") && head.content_length == 0;
    if (outcome.status == 0 && harmless && outcome.failure == ec::peer_lost) {
      head.headers.push_back({std::string(repeated_header), "true"});
      return set_off(trip, ec::peer_lost);
    }
    finish(trip, outcome);
  }

  const std::shared_ptr<sockets::stream_port> port_;
  const boost::asio::any_io_executor strand_;
  const std::size_t trips_max_;
  std::atomic<std::size_t> trips_ = 0;
  std::atomic<bool> stopped_ = false;
  std::size_t turn_ = 0;
  std::vector<lane_ptr> lanes_;
  std::map<std::string, std::vector<lane_ptr>> resting_;
  std::set<std::string> failed_;
};

}  // namespace

std::shared_ptr<relay> make_relay(std::shared_ptr<sockets::stream_port> port,
                                  boost::asio::any_io_executor strand, std::size_t trips_max) {
  return std::make_shared<stream_relay>(std::move(port), std::move(strand), trips_max);
}

}  // namespace dunlin::http
