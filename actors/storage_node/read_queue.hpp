/// READ QUEUE: decides which waiting read a free disk thread serves next (F9). Objects and files
/// take turns. Within one that is congested, higher offsets win, so that its readers spread over
/// the nodes instead of moving as a crowd. It never leaves a disk idle. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <string_view>
#include <vector>

namespace dunlin {

class read_queue {
public:
  using time = std::chrono::nanoseconds;

  enum class method : std::uint8_t { off, automatic, delay, tokens, refusal };
  static method method_named(std::string_view name);

  struct settings {
    method by = method::automatic;
    std::uint32_t threshold = 8;
    time wait_max = std::chrono::seconds(1);
  };

  /// The members from `stream` on are those of v1::ReadHint.
  struct read {
    std::uint64_t id = 0, length = 0;
    time since{};
    std::uint64_t stream = 0, position = 0, size = 0;
    std::uint32_t threshold = 0;
    bool insists = false;
  };

  struct turn {
    std::uint64_t id = 0;
    bool overtakes = false;  ///< an older read of the same stream still waits
  };

  explicit read_queue(settings given) : settings_(given) {}

  /// Returns false if the read is refused. Its reader then asks another replica.
  bool add(const read& wish);
  std::optional<turn> take(time now);

private:
  struct waiting : read {
    std::uint32_t tokens = 0;
  };
  /// The reads are in the order of their arrival.
  using line = std::vector<waiting>;

  method method_for(const read& wish, std::size_t waiting_reads) const;
  line::iterator favourite(line& reads) const;

  settings settings_;
  std::list<line> lines_;
};

}  // namespace dunlin
