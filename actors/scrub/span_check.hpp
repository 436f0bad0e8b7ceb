/// Finds out whether the bytes of a span can still be read. It asks the storage nodes which pages
/// they hold, and reads only the pages that their answers leave in doubt.
#pragma once

#include "actors/scrub/scrub_calls.hpp"

namespace dunlin::damage {

struct finding {
  std::uint64_t lost_bytes = 0;
  Span example;            ///< the first that is lost
  bool is_unsure = false;  ///< of some bytes, because nodes or a store have not answered
};

/// Lives for a few seconds, because it keeps a map and remembers the nodes that were silent.
class span_checker {
public:
  /// It also reads the pages that the hints name, or all if it is deep.
  span_checker(scrub_calls& at, v1::ClusterMap map, bool is_deep, const Scrub::Hints& hints = {});

  /// Adds to what has been found.
  task<void> check(const Span& span, finding& found);
  task<result<void>> read(const Span& span);

private:
  struct census {
    std::vector<std::uint32_t>
        holders;  ///< for each page: its copies or fragments, as far as needed
    std::uint32_t needed = 1;
    bool is_complete = true;  ///< every node has answered
  };

  task<void> check_run(const v1::PageRun& run, std::uint64_t begin, std::uint64_t end,
                       finding& found);
  task<census> count_holders(const v1::PageRun& run, std::uint64_t first, std::uint64_t pages);
  task<bool> mark_held(const node_id& node, v1::ListPages wish, const std::string& first,
                       std::vector<bool>& held);

  scrub_calls& at_;
  v1::ClusterMap map_;
  bool is_deep_;
  std::set<std::string> damaged_;
  std::set<node_id> answering_;
};

}  // namespace dunlin::damage
