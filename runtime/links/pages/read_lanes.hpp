/// READ LANES: decides which page reads of this node may be on their way to one storage node.
/// Clients' reads go first, and background reads never take all connections. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

namespace dunlin::links {

class read_lanes {
public:
  /// The bulk link has four connections to each peer.
  static constexpr std::size_t connections = 4, background_max = 2;

  /// Reads are numbered in the order of their arrival, and the oldest goes first.
  void add(std::uint64_t read, bool is_background) { lane(is_background).waiting.insert(read); }

  /// A read that must be sent again keeps its place. Because the node is behind, clients' reads
  /// now wait here too, where no timeout runs, and not for a connection.
  void add_again(std::uint64_t read, bool is_background) {
    add(read, is_background);
    is_behind_ = is_behind_ || !is_background;
  }

  /// Returns the next read to send. on_answer() must follow for each.
  std::optional<std::uint64_t> take() {
    if (clients_.waiting.empty() && clients_.sent == 0) is_behind_ = false;
    if (!clients_.waiting.empty() && (!is_behind_ || clients_.sent < connections))
      return clients_.take();
    if (!background_.waiting.empty() && background_.sent < background_max)
      return background_.take();
    return std::nullopt;
  }

  void on_answer(bool is_background) { --lane(is_background).sent; }

  /// Returns whether the answer to another read will free a connection.
  bool are_connections_taken() const { return clients_.sent >= connections; }

  /// Removes and returns the reads that wait.
  std::vector<std::uint64_t> clear() {
    std::vector<std::uint64_t> all;
    for (auto* one : {&clients_, &background_}) {
      all.insert(all.end(), one->waiting.begin(), one->waiting.end());
      one->waiting.clear();
    }
    return all;
  }

private:
  struct line {
    std::set<std::uint64_t> waiting;
    std::size_t sent = 0;

    std::uint64_t take() {
      ++sent;
      return waiting.extract(waiting.begin()).value();
    }
  };

  line& lane(bool is_background) { return is_background ? background_ : clients_; }

  line clients_, background_;
  bool is_behind_ = false;
};

}  // namespace dunlin::links
