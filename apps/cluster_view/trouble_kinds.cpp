#include "apps/cluster_view/trouble_kinds.hpp"

#include <algorithm>

namespace dunlin::commands {

namespace {

struct kind_row {
  std::string_view kind;
  unreliable affects = unreliable::nothing;
  std::vector<std::string_view> notices{};    ///< how their names begin; the first match counts
  std::vector<std::string_view> old_texts{};  ///< what they contain; likewise
};

/// docs/operating.md describes each kind.
const std::vector<kind_row>& kind_rows() {
  using enum unreliable;
  // clang-format off
  static const std::vector<kind_row> all{
      // The old texts of these two may quote a user's words, so they come first.
      {"replication", nothing, {"~job replicate", "held buckets"}, {" needs attention: "}},
      {"job", nothing, {"~job "}, {"the job "}},
      {"abandoned_versions", nothing, {"abandoned versions"}},
      {"no_leader"},
      {"no_endpoint"},
      {"node_down"},
      {"node_not_ready"},
      {"unlisted_members", any_node},
      {"missing_copies", pages, {"pages"}, {"pages are still", "copies of pages are"}},
      {"replica_behind", metadata, {}, {" a new disk", " is saving a change"}},
      {"damaged_metadata", metadata, {"metadata of partition "}},
      {"replicas_differ", any_node, {"rows of partition "}, {" different rows"}},
      {"hanging_disk", node, {"disk of partition ", "hanging disk"}, {"the disk does not answer"}},
      {"foreign_node", any_node, {"layout", "founding of ", "voters of partition "}, {"founded with", "of another cluster"}},
      {"node_certificate", any_node, {}, {"certificate has expired", "CA has expired"}},
      {"s3_certificate"},
      {"lost_objects", nothing, {"bodies of ", "differing copies"}},
      {"single_copy"},
      {"full", nothing, {"room of partition "}},
      {"clock", nothing, {"time of "}},
      {"clock_jump", nothing, {"clock jump"}},
      {"old_release", nothing, {"release of "}},
      {"sealing_keys", nothing, {"vault", "sealed secrets"}},
      {"unfinished", nothing, {"closed file buckets"}},
      {"moves", nothing, {"moves that wait", "declared classes"}},
      {"sweep", nothing, {"collector."}},
      {"external_store", nothing, {"external store "}},
      {"regions", nothing, {"regions", "home", "successor"}},
      {"unavailable_buckets", nothing, {"unavailable buckets", "disputed names"}},
      {"events", nothing, {"event target ", "feed ", "carrier"}},
      {"nfs", nothing, {"nfs "}},
      {"audit", nothing, {"audit records"}},
      {"usage", nothing, {"usage file"}},
      {"other"}};
  // clang-format on
  return all;
}

template <class Matches>
std::string first_kind(std::vector<std::string_view> kind_row::*patterns, Matches matches) {
  for (const auto& row : kind_rows())
    if (std::ranges::any_of(row.*patterns, matches)) return std::string(row.kind);
  return "other";
}

}  // namespace

unreliable unreliable_by(std::string_view kind) {
  const auto row = std::ranges::find(kind_rows(), kind, &kind_row::kind);
  return row == kind_rows().end() ? unreliable::nothing : row->affects;
}

std::string kind_of_notice(std::string_view name) {
  return first_kind(&kind_row::notices, [&](auto start) { return name.starts_with(start); });
}

std::string kind_of_old_text(std::string_view text) {
  return first_kind(&kind_row::old_texts,
                    [&](auto part) { return text.find(part) != std::string_view::npos; });
}

std::vector<std::string> all_trouble_kinds() {
  std::vector<std::string> all;
  for (const auto& row : kind_rows())
    all.emplace_back(row.kind);
  return all;
}

}  // namespace dunlin::commands
