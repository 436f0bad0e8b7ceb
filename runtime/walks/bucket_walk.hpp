/// BUCKET WALK: lists the versions or files of a bucket, and then its uploads, for work that must
/// not disturb clients (docs/decisions/0099). The calls throw `jobs::failure`. No CAF.
#pragma once

#include "messages/walks/protocol.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/jobs/failure.hpp"

namespace dunlin::walks {

using coro::task;
using std::chrono::milliseconds;

struct source {
  std::function<task<v1::QueryReply>(v1::PartitionQuery)> ask;  ///< the bucket's partitions
  std::function<std::shared_ptr<cluster_io::cluster_client>()> file_client;
  std::function<coro::async<bool>(milliseconds)> sleep;
  std::function<milliseconds()> now;
};

struct walk_options {
  std::string prefix{};
  std::uint32_t page_items = 1000;
  bool with_tags = false, with_uploads = true;
  bool with_all_entries = false;  ///< of a file bucket; those that are no objects have no ETag
  milliseconds least_pause{1};
  /// For a rewind: versions have fingerprints, and each page ends with a key. Of a key that alone
  /// fills a page, it has only the newest version, the null version and the one of that time.
  /// With the history or a snapshot, keys are listed in pairs (ListObjects.changed_after_ms).
  std::optional<Rewind> rewind{};
};

/// Returns the start of a walk with a piece for each partition of the bucket, or for a few of them.
Position start_of(const v1::ClusterMap& map, const v1::BucketRecord& bucket);
bool is_done(const Position& position);

/// Leaves clients two thirds of the time. Steps take longer under load, and so do the pauses.
class pace {
public:
  pace(const source& from, milliseconds least) : from_(from), least_(least), since_(from.now()) {}

  task<void> rest();

private:
  const source& from_;
  milliseconds least_, since_;
};

/// It ends with the last version of a key, unless that key alone fills it.
struct page {
  std::size_t piece = 0;
  v1::PartitionQuery question;
  v1::QueryReply listed;  ///< `truncated` is false on the last page of the piece's stage
  bool ends_key = true;
  pace& pacing;  ///< the visitor rests after each command but the last
};

enum class after_page : std::uint8_t { go_on, list_again, stop };

class bucket_walk {
public:
  using visitor = std::function<task<after_page>(page&)>;

  /// `position` moves behind each page that was visited, also if the walk fails later.
  bucket_walk(source from, v1::BucketRecord bucket, walk_options options, Position& position);

  /// Visits the pages of each piece in order, and the pieces side by side.
  task<void> run(visitor visit);
  /// Lets run() return when the pages at work are done.
  void interrupt() { is_interrupted_ = true; }

private:
  task<void> run_piece(std::size_t index, const visitor& visit);
  v1::PartitionQuery question_for(const Piece& piece) const;
  task<v1::QueryReply> list(const v1::PartitionQuery& question);
  task<v1::QueryReply> list_files(const v1::ListObjects& question, std::uint64_t snapshot);
  bool lists_pairs() const {
    return options_.rewind && options_.rewind->source() != Rewind::VERSIONS;
  }
  /// Shortens the page to what belongs to it, and returns the piece as it is behind the page.
  Piece settle(page& read) const;
  task<void> finish_key(page& read, Piece& behind);

  source from_;
  v1::BucketRecord bucket_;
  walk_options options_;
  Position& position_;
  bool holds_files_, is_interrupted_ = false;
};

}  // namespace dunlin::walks
