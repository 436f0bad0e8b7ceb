/// SUSPECTS: the signs of lost data that a node has met, until its scrubber takes them
/// (docs/decisions/0058). One a node; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>

namespace dunlin::cluster_io {

/// An object or a file of which a read has found no intact copy.
struct suspect {
  std::string bucket_id;
  std::string key{};        ///< empty if the inode is given
  std::uint64_t place = 0;  ///< of the version; 0 in a file bucket
  std::uint64_t inode = 0;

  auto operator<=>(const suspect&) const = default;
};

class suspect_board {
public:
  static constexpr std::size_t reads_max = 1024, pages_max = 1024;

  struct signs {
    std::set<suspect> reads;
    bool needs_scrub = false;
    bool has_lost_pages = false;  ///< repair can get them from nobody
    std::set<std::string> pages;  ///< those of them that nodes hold, but damaged
    bool has_more_pages = false;

    bool empty() const { return reads.empty() && !needs_scrub; }
  };

  void report(suspect read);
  void report_lost_page(const std::string& page, bool is_damaged);
  void report_lost_disk();

  /// `wake` is called when a sign or a failed read is the first that waits. It must not block.
  void listen(std::function<void()> wake);
  signs take();
  /// Keeps signs that could not be followed up for the next take(), and wakes nobody.
  void put_back(const signs& unused);

private:
  void add(const signs& more, bool wakes);

  std::mutex guard_;
  signs waiting_;
  std::function<void()> wake_;
};

}  // namespace dunlin::cluster_io
