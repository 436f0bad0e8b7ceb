/// The token with which a client resumes its watch at any node. Clients treat it as opaque text.
#pragma once

#include "messages/watch/words.hpp"

namespace dunlin::s3 {

/// A token must fit into the head of a request.
inline constexpr std::size_t watched_partitions_max = 256;

struct watch_token {
  std::uint64_t life = 0;  ///< of the desk that has given it
  std::uint64_t cursor = 0;
  /// The desk had no recent proof, perhaps because one of the partitions has ended.
  bool is_in_doubt = false;
  watching::positions after{};

  bool operator==(const watch_token&) const = default;
};

/// What a token is valid for. Its ticks mean nothing for any other.
struct watch_scope {
  std::uint64_t founding = 0;
  std::string bucket_id;
  std::uint64_t term = 0;  ///< of the bucket; a standby that takes over raises it
  std::string prefix;
  bool has_files = false;
};

std::string show_watch_token(const watch_token& token, const watch_scope& scope);
/// Returns nothing for a token of another scope, and for any other text.
std::optional<watch_token> read_watch_token(std::string_view text, const watch_scope& scope);

}  // namespace dunlin::s3
