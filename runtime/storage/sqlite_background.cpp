#include "runtime/storage/sqlite_background.hpp"

#include "runtime/storage/sqlite_copy.hpp"
#include "runtime/storage/sqlite_page_scan.hpp"

#include <utility>

namespace dunlin {
namespace {

constexpr int passes_max = 4;
// What the owner may find left to move: a few milliseconds.
constexpr std::uint32_t rest_pages = 256;

}  // namespace

sqlite_background::sqlite_background(disk& storage, std::shared_ptr<sqlite_shared> shared,
                                     std::string path, const sqlite_options& config)
    : storage_(storage), shared_(std::move(shared)), path_(std::move(path)), config_(config) {}

// The connection lasts for one checkpoint: a node has many partitions, and few checkpoints.
void sqlite_background::checkpoint() {
  sqlite_connection connection(storage_, shared_);
  connection.open(path_, false);
  connection.number("PRAGMA schema_version");  // finds the log: a checkpoint alone would not
  // What the log holds when it is synced is durable, wherever it is moved afterwards.
  connection.sync_log();
  const auto copied = shared_->copies > 0;
  move_pages(connection);
  if (!copied && shared_->copies == 0) shared_->pages_for_copies = 0;
}

void sqlite_background::move_pages(sqlite_connection& connection) {
  for (int pass = 0; pass < passes_max; ++pass) {
    const auto moved = connection.move_pages();
    if (!moved) return;  // the owner itself is at it
    shared_->moved_pages = moved->done;
    const auto pages = shared_->log_pages.load();
    if (moved->done < moved->pages || pages <= moved->done) return;  // a copy reads it; or all done
    if (pages - moved->done > rest_pages) continue;
    if (pages <= config_.log_pages_wanted) return;
    // What was moved is not synced yet, because the log still has it. Here nobody waits for it.
    connection.sync_database();
    shared_->finish_wanted = true;
    return;
  }
}

std::unique_ptr<store_copy> sqlite_background::copy_to(const std::string& path) {
  return std::make_unique<sqlite_copy>(storage_, shared_, path_, path, config_);
}

std::optional<std::uint64_t> sqlite_background::verify(std::uint64_t from,
                                                       std::uint64_t bytes_max) {
  if (shared_->checks != page_checks::verified || shared_->sync_failed) return std::nullopt;
  const auto frozen = shared_->freeze();
  if (!frozen) return from;
  const auto thaw = [](sqlite_shared* shared) { shared->thaw(); };
  const std::unique_ptr<sqlite_shared, decltype(thaw)> guard(shared_.get(), thaw);
  return sqlite_page_scan(storage_, path_, *frozen).verify(from, bytes_max);
}

}  // namespace dunlin
