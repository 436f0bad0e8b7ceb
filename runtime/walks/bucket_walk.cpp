#include "runtime/walks/bucket_walk.hpp"

#include "runtime/files/calls.hpp"
#include "runtime/side_by_side.hpp"
#include "runtime/walks/rewind_plan.hpp"

#include <algorithm>

namespace dunlin::walks {

namespace {

/// A position with the longest keys must fit into one row.
constexpr std::size_t pieces_max = 8;
/// A step that has waited for an election says nothing about the load.
constexpr milliseconds pause_max{1000};

/// Returns whether it has dropped any.
template <class Rows>
bool drop_from(Rows& rows, const std::string& key) {
  const auto first = std::ranges::find_if(rows, [&](const auto& one) { return one.key() >= key; });
  const auto drops = first != rows.end();
  rows.erase(first, rows.end());
  return drops;
}

}  // namespace

Position start_of(const v1::ClusterMap& map, const v1::BucketRecord& bucket) {
  std::vector<std::string> starts(1);
  // The partitions of a file bucket do not follow its paths.
  for (const auto& one : map.partitions())
    if (!files::is_file_bucket(bucket) && one.from().size() > bucket.id().size() &&
        one.from().starts_with(bucket.id()))
      starts.push_back(one.from().substr(bucket.id().size()));
  std::ranges::sort(starts);
  Position made;
  const auto count = std::min(starts.size(), pieces_max);
  for (std::size_t index = 0; index < count; ++index)
    made.add_pieces()->set_from(starts[index * starts.size() / count]);
  return made;
}

bool is_done(const Position& position) {
  return std::ranges::all_of(position.pieces(),
                             [](const Piece& one) { return one.stage() == Piece::DONE; });
}

task<void> pace::rest() {
  co_await from_.sleep(std::max(least_, std::min(2 * (from_.now() - since_), pause_max)));
  since_ = from_.now();
}

bucket_walk::bucket_walk(source from, v1::BucketRecord bucket, walk_options options,
                         Position& position)
    : from_(std::move(from)),
      bucket_(std::move(bucket)),
      options_(std::move(options)),
      position_(position),
      holds_files_(files::is_file_bucket(bucket_)) {}

task<void> bucket_walk::run(visitor visit) {
  co_await coro::side_by_side(static_cast<std::size_t>(position_.pieces_size()),
                              [&](std::size_t index) { return run_piece(index, visit); });
}

task<void> bucket_walk::run_piece(std::size_t index, const visitor& visit) try {
  auto& piece = *position_.mutable_pieces(static_cast<int>(index));
  pace pacing(from_, options_.least_pause);
  while (piece.stage() != Piece::DONE && !is_interrupted_) {
    page read{.piece = index, .question = question_for(piece), .listed = {}, .pacing = pacing};
    read.listed = co_await list(read.question);
    auto behind = settle(read);
    if (!read.ends_key && options_.rewind) co_await finish_key(read, behind);
    const auto verdict = co_await visit(read);
    if (verdict == after_page::stop) interrupt();
    if (verdict == after_page::go_on) piece = std::move(behind);
    if (verdict != after_page::stop && piece.stage() != Piece::DONE) co_await pacing.rest();
  }
} catch (...) {
  interrupt();
  throw;
}

v1::PartitionQuery bucket_walk::question_for(const Piece& piece) const {
  v1::PartitionQuery query;
  query.set_from_key(piece.from());
  if (piece.stage() == Piece::UPLOADS) {
    auto& uploads = *query.mutable_list_uploads();
    uploads.set_bucket_id(bucket_.id());
    uploads.set_prefix(options_.prefix);
    uploads.set_key_marker(piece.after());
    uploads.set_upload_id_marker(piece.after_upload());
    uploads.set_items_max(options_.page_items);
    return query;
  }
  auto& objects = *query.mutable_list_objects();
  objects.set_bucket_id(bucket_.id());
  objects.set_prefix(options_.prefix);
  objects.set_after(piece.after());
  objects.set_items_max(options_.page_items);
  objects.set_versions(!holds_files_);
  objects.set_with_tags(options_.with_tags);
  objects.set_with_fingerprints(options_.rewind || options_.with_all_entries);
  if (lists_pairs()) objects.set_changed_after_ms(options_.rewind->to_ms());
  if (piece.has_after_version()) objects.mutable_after_version()->set_id(piece.after_version());
  return query;
}

task<v1::QueryReply> bucket_walk::list_files(const v1::ListObjects& question,
                                             std::uint64_t snapshot) {
  files::Query query;
  query.set_snapshot(snapshot);
  (*query.mutable_list_objects() = question).clear_bucket_id();
  const auto cluster = from_.file_client();
  auto reply = co_await files::call(*cluster, bucket_.id(), query);
  if (snapshot != 0 && reply.error() == files::ERR_STALE)
    throw jobs::refusal("the snapshot is deleted");
  if (reply.error() != files::OK && reply.error() != files::ERR_NO_BUCKET)
    throw jobs::failure{"its files cannot be listed: " + files::Error_Name(reply.error())};
  co_return std::move(*reply.mutable_listing());
}

/// A bucket that is being deleted lists as empty.
task<v1::QueryReply> bucket_walk::list(const v1::PartitionQuery& question) {
  if (holds_files_ && question.has_list_objects()) {
    auto live = co_await list_files(question.list_objects(), 0);
    if (!lists_pairs()) co_return live;
    co_return paired(live,
                     co_await list_files(question.list_objects(), options_.rewind->snapshot()));
  }
  auto reply = co_await from_.ask(question);
  if (reply.status() == v1::CommandReply::NO_SUCH_VERSION)
    throw jobs::refusal(
        "the bucket has no versions of that time, and the cluster's history is off or does not "
        "reach it (see `dunlin backup history`)");
  if (reply.status() != v1::CommandReply::OK && reply.status() != v1::CommandReply::SEALED)
    throw jobs::failure{"it cannot be listed: " + v1::CommandReply::Status_Name(reply.status())};
  co_return reply;
}

task<void> bucket_walk::finish_key(page& read, Piece& behind) {
  auto listed = std::exchange(read.listed, {});
  auto& kept = *read.listed.mutable_objects();
  for (auto has_more = true; has_more;) {
    has_more = listed.truncated() && !listed.objects().empty();
    for (const auto& one : listed.objects()) {
      const auto is_of_key = one.key() == behind.after();
      const auto is_old = one.modified_ms() <= options_.rewind->to_ms();
      if (is_of_key && (kept.empty() || is_old || one.version() == 0)) *kept.Add() = one;
      behind.set_after_version(one.version());
      if (is_of_key && !is_old) continue;
      has_more = false;
      break;
    }
    if (!has_more) break;
    co_await read.pacing.rest();
    listed = co_await list(question_for(behind));
  }
  behind.clear_after_version();
  read.ends_key = true;
}

Piece bucket_walk::settle(page& read) const {
  const auto index = static_cast<int>(read.piece);
  auto piece = position_.pieces(index);
  auto& listed = read.listed;
  auto& versions = *listed.mutable_objects();
  if (index + 1 < position_.pieces_size())
    if (const auto& end = position_.pieces(index + 1).from();
        drop_from(versions, end) || drop_from(*listed.mutable_uploads(), end))
      listed.set_truncated(false);
  piece.clear_after_version();
  if (!listed.truncated()) {
    const auto has_uploads = piece.stage() == Piece::VERSIONS && options_.with_uploads;
    piece.set_stage(has_uploads ? Piece::UPLOADS : Piece::DONE);
    piece.clear_after();
  } else if (piece.stage() == Piece::UPLOADS || holds_files_ || lists_pairs() || versions.empty()) {
    piece.set_after(std::max({piece.after(), listed.next_after(), listed.resume_after()}));
    piece.set_after_upload(listed.next_upload_id());
  } else {
    const auto last_key = versions.rbegin()->key();
    read.ends_key = versions.begin()->key() != last_key;
    if (read.ends_key)
      drop_from(versions, last_key);
    else
      piece.set_after_version(versions.rbegin()->version());
    piece.set_after(versions.rbegin()->key());
  }
  return piece;
}

}  // namespace dunlin::walks
