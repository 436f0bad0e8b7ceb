#include "actors/s3_gateway/files/leased_paths.hpp"

#include "runtime/files/leased_reads.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace dunlin::s3 {

namespace {

/// Most ranges are read once, as the parts of a download. Only a repeated one is worth a lease.
std::chrono::milliseconds lease_delay(const files::Query& query) {
  const auto& span = query.has_key_step() ? query.key_step().span() : query.get_object().span();
  const auto is_range =
      span.offset() > 0 || (span.length() > 0 && span.length() < files::file_bytes_max);
  return std::chrono::milliseconds(is_range ? 1 : 0);
}

/// Reads the items of one request, of which the later ones depend on the earlier.
class path_reader {
public:
  explicit path_reader(context& c)
      : c_(c), items_(c.world, c.bucket.id(), *c.world.file_pacer(), c.world.steady_time()) {}

  /// Returns the directory's entry, or the reply that ends the walk. Null: it has no lease.
  task<shared_reply> pass(const files::Query& query) {
    auto found = co_await items_.read(query, lease_delay(query));
    if (found.reply && found.reply->error() == files::OK && !found.has_lease) co_return nullptr;
    has_passed_ = true;
    co_return found.reply;
  }

  task<shared_reply> finish(const files::Query& query) {
    auto found = co_await items_.read(query, lease_delay(query));
    is_current_ = !has_passed_ && found.is_current;
    if (found.reply || !has_passed_) co_return found.reply;
    // The file is busy, but its directories need not be read again.
    auto asking = files::call(c_.world, c_.bucket.id(), query);
    auto reply = co_await asking;
    if (reply.error() != files::OK && reply.error() != files::ERR_NOENT) co_return nullptr;
    co_return std::make_shared<const files::Reply>(std::move(reply));
  }

  /// Returns whether the last reply was true together with all that led to it.
  coro::async<bool> confirm() { return is_current_ ? coro::ready(true) : items_.confirm(); }

private:
  context& c_;
  files::leased_reader items_;
  bool has_passed_ = false, is_current_ = false;
};

task<shared_reply> walk_names(path_reader& path, const files::Query::GetObject& wish,
                              std::vector<std::string> names) {
  files::Query query;
  query.set_inode(files::root_inode);
  auto& step = *query.mutable_key_step();
  step.set_wants_directory(true);
  std::int64_t moved_s = 0;
  for (auto name = names.begin(); name + 1 != names.end(); ++name) {
    step.set_name(std::move(*name));
    auto directory = co_await path.pass(query);
    if (!directory || directory->error() != files::OK) co_return directory;
    query.set_inode(directory->inode().number());
    moved_s = std::max(moved_s, directory->inode().ctime().seconds());
  }
  DUNLIN_REACHED("gateway.directories_leased");
  step.set_name(std::move(names.back()));
  step.set_wants_directory(wish.key().ends_with('/'));
  *step.mutable_span() = wish.span();
  query.set_decrypts(true);
  auto file = co_await path.finish(query);
  if (!file || !file->has_object() || file->inode().ctime().seconds() >= moved_s) co_return file;
  // The rename of a directory counts as a change of the keys below it.
  auto moved = std::make_shared<files::Reply>(*file);
  moved->mutable_inode()->mutable_ctime()->set_seconds(moved_s);
  co_return moved;
}

}  // namespace

task<shared_reply> get_with_leases(context& c, const files::Query& query) {
  if (!c.world.file_pacer()) co_return nullptr;
  // One partition answers a whole key with one query, which no walk can beat.
  std::vector<std::string> names;
  if (files::piece_with(c.world, c.bucket.id(), files::shard_count - 1) > 0)
    names = files::components_of(query.get_object().key());
  path_reader path(c);
  auto reading = names.size() > 1 ? walk_names(path, query.get_object(), std::move(names))
                                  : path.finish(query);
  auto reply = co_await reading;
  if (!reply) co_return nullptr;
  auto confirming = path.confirm();
  const auto is_current = co_await confirming;
  co_return is_current ? reply : nullptr;
}

}  // namespace dunlin::s3
