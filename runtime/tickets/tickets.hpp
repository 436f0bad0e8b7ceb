/// TICKETS AND RECEIPTS of clients that go straight to storage nodes (docs/decisions/0030). Any
/// node can check what any other has made, by a secret of the cluster; nothing is stored. Pure.
#pragma once

#include "messages/dunlin/v1/direct.pb.h"
#include "messages/vocabulary.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace dunlin::tickets {

inline constexpr std::string_view ticket_header = "x-dunlin-ticket";
inline constexpr std::string_view crc_header = "x-dunlin-crc32c";

std::uint64_t pages_of(const v1::PageRun& run);
std::uint64_t length_of_page(const v1::PageRun& run, std::uint64_t index);

/// A storage node's word that it has a page on its disk.
struct receipt {
  std::uint32_t crc32c = 0;
  std::int64_t written_ms = 0;
};

class sealer {
public:
  explicit sealer(std::string_view cluster_secret);
  /// The first seals, all open.
  explicit sealer(std::function<std::vector<std::string>()> secrets)
      : secrets_{std::move(secrets)} {}

  std::string seal(const v1::PageGrant& grant) const;
  /// ec::refused: not of this cluster; ec::stale: its time is over.
  result<v1::PageGrant> open(std::string_view ticket, std::int64_t now_ms) const;

  std::string sign(const node_id& node, const std::string& page, const receipt& what) const;
  /// None: that node has not said so of that page.
  std::optional<receipt> check(const node_id& node, const std::string& page,
                               std::string_view text) const;

private:
  std::string mark(std::string_view kind, std::string_view bytes) const;
  bool is_mark(std::string_view said, std::string_view kind, std::string_view bytes) const;
  std::function<std::vector<std::string>()> secrets_;
};

}  // namespace dunlin::tickets
