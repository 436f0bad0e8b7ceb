#include "actors/nfs_gateway/cached_reads.hpp"

#include "actors/nfs_gateway/closes.hpp"
#include "messages/cache_types.hpp"
#include "runtime/files/leased_reads.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::nfs {

namespace {

constexpr std::size_t read_opens_max = 64;
/// For so long after a command, a client is likely to change what it reads, as `rm -r` does.
constexpr milliseconds changing_span{2000};
/// With this delay, an item is fetched on its second read.
constexpr milliseconds any_later_read{1};

// ---- the mode `bounded` ----

/// Returns null if the cache has no successful reply, or is in the other mode.
task<shared_reply> ask_bounded_cache(compound& c, const volume& in, const Query& item) {
  const auto key = cache_key(in.id, item);
  const auto asked_at = c.node.now();
  for (auto confirmed = false;; confirmed = true) {
    auto looking = c.cluster.look_up(cached::file, key, confirmed);
    const auto said = co_await looking;
    if (!said || said->age_max.count() == 0) {
      c.node.shared->cache_is_bounded = false;
      co_return nullptr;
    }
    auto reply = std::static_pointer_cast<const Reply>(said->reply);
    if (!reply || reply->error() != OK) co_return nullptr;
    const auto session = c.session->lock();
    if (!confirmed && !said->confirmed &&
        (asked_at - said->age <= session->informed_at || classes::is_too_old(in.policy, said->age)))
      continue;
    if (auto& seen = session->seen_changes[{in.id, shard_of(reply->inode().number())}];
        reply->inode().change() > seen) {
      seen = reply->inode().change();
      session->inform(c.node.now());
    }
    co_return reply;
  }
}

bool is_known_read_open(compound& c, const StateId& state) {
  const auto session = c.session->lock();
  const auto& known = session->read_opens;
  if (!c.file().in || known.empty() || c.credential.proven()) return false;
  const auto found = known.find({c.file().in->id, c.file().number});
  if (found == known.end()) return false;
  const auto& [open, user] = found->second;
  return open.number() == state.number() && user == c.credential.uid() &&
         (state.seqid() == 0 || state.seqid() == open.seqid());
}

Query cell_item(const file_ref& file, std::uint64_t index) {
  Query item;
  item.set_inode(file.number);
  item.set_read_cell(index);
  item.set_decrypts(true);
  return item;
}

task<shared_reply> bounded_map(compound& c, const Query& read) {
  const auto offset = read.read().offset();
  if (is_known_read_open(c, read.state()) &&
      offset % cell_bytes + read.read().length() <= cell_bytes) {
    const auto item = cell_item(c.file(), offset / cell_bytes);
    auto reply = co_await ask_bounded_cache(c, *c.file().in, item);
    co_return reply;
  }
  // A node that serves only such reads must still notice the other mode.
  Query item;
  item.set_inode(c.file().number);
  item.mutable_stat();
  if (c.node.shared->pacer.may_ask("mode", c.node.now(), {}))
    co_await ask_bounded_cache(c, *c.file().in, item);
  co_return nullptr;
}

// ---- the mode `validated` ----

/// A client that is changing the bucket gets leases only on what it keeps reading.
milliseconds lease_delay(compound& c, const volume& in) {
  const auto now = c.node.now();
  const auto session = c.session->lock();
  const auto last = session->committed_at.find(in.id);
  const auto is_changing =
      last != session->committed_at.end() && now - last->second < changing_span;
  return is_changing ? lease_pacer::interval : milliseconds();
}

leased_reader reader_of(compound& c, const volume& in) {
  return {c.cluster, in.id, c.node.shared->pacer, c.node.now()};
}

task<leased_reply> ask_for_lease(compound& c, leased_reader& reader, const Query& item,
                                 milliseconds delay) {
  auto reading = reader.read(item, delay);
  auto found = co_await reading;
  if (found.is_bounded) c.node.shared->cache_is_bounded = true;
  co_return found;
}

/// Adds the pieces that a reader of the span sees, as the partition would choose them.
void add_visible_pieces(const Map& cell, std::uint64_t begin, std::uint64_t end, Map& span) {
  begin = std::max(begin, cell.begin());
  end = std::min(end, cell.end());
  auto lowest = cell.pieces().begin();
  for (auto one = lowest; one != cell.pieces().end(); ++one)
    if (one->offset() <= begin && end <= one->offset() + one->length()) lowest = one;
  for (auto one = lowest; one != cell.pieces().end(); ++one)
    if (begin < one->offset() + one->length() && one->offset() < end) *span.add_pieces() = *one;
  span.set_stream(cell.stream());
  span.set_tick(cell.tick());
}

/// A read of no bytes makes all checks of a READ, so its lease covers the inode, the open and the
/// denials. While that lease holds, the cells belong to one state of a file that the caller may
/// read. A file that is being written gets no such lease, so none of its cells is fetched.
task<shared_reply> leased_map(compound& c, const Query& read) {
  if (c.minor == 0) co_await attach_client(c);
  const auto& file = c.file();
  // A close that this node has answered recalls the lease only when the partition gets it.
  if (read.state().number() != 0 && c.node.shared->unsent_closes > 0)
    co_await finish_close(c, *file.in, read.state());
  Query check;
  check.set_inode(file.number);
  *check.mutable_caller() = caller_in(c, file.in.get());
  *check.mutable_state() = read.state();
  check.mutable_read();
  auto reader = reader_of(c, *file.in);
  auto checking = ask_for_lease(c, reader, check, lease_delay(c, *file.in));
  const auto checked = co_await checking;
  if (!checked.reply || checked.reply->error() != OK || !checked.has_lease) co_return nullptr;
  const auto size = checked.reply->inode().size();
  const auto begin = std::min(read.read().offset(), size);
  const auto end = begin + std::min(read.read().length(), size - begin);
  const auto narrowed = std::make_shared<Reply>();
  shared_reply found = narrowed;
  for (auto at = begin; at < end; at += cell_bytes - at % cell_bytes) {
    const auto item = cell_item(file, at / cell_bytes);
    // One read in the middle of a cell is not worth its whole map.
    auto mapping =
        ask_for_lease(c, reader, item, at % cell_bytes == 0 ? milliseconds() : any_later_read);
    const auto cell = co_await mapping;
    if (!cell.reply || cell.reply->error() != OK) co_return nullptr;
    const auto& map = cell.reply->map();
    if (map.pieces_size() <= 1 && map.begin() <= begin && end <= map.end())
      found = cell.reply;
    else
      add_visible_pieces(map, begin, end, *narrowed->mutable_map());
  }
  auto confirming = reader.confirm();
  if (!co_await confirming) co_return nullptr;
  DUNLIN_REACHED("nfs.read_from_lease");
  if (found == narrowed) {
    *narrowed->mutable_inode() = checked.reply->inode();
    narrowed->mutable_map()->set_begin(begin);
    narrowed->mutable_map()->set_end(end);
    narrowed->mutable_map()->set_size(size);
  }
  co_return found;
}

// ---- both modes ----

bool is_cached(const file_ref& file) { return file.in && !file.in->live; }

task<shared_reply> ask_partition(compound& c, const file_ref& about, Query& query) {
  auto reply = co_await ask(c, about, query);
  co_return std::make_shared<const Reply>(std::move(reply));
}

/// The query is also the key of its item, so it must not name the client.
task<shared_reply> ask_either(compound& c, const file_ref& about, Query& query) {
  query.set_inode(about.number);
  shared_reply reply;
  if (is_cached(about) && c.node.shared->cache_is_bounded) {
    reply = co_await ask_bounded_cache(c, *about.in, query);
  } else if (is_cached(about)) {
    auto reader = reader_of(c, *about.in);
    auto asking = ask_for_lease(c, reader, query, lease_delay(c, *about.in));
    auto found = co_await asking;
    if (found.reply && !found.is_current) {
      auto confirming = reader.confirm();
      found.is_current = co_await confirming;
    }
    if (found.is_current) reply = std::move(found.reply);
  }
  if (!reply) reply = co_await ask_partition(c, about, query);
  require(reply->error() != ERR_NOENT, ERR_NOENT);
  co_return reply;
}

}  // namespace

task<void> load_inode(compound& c, file_ref& file) {
  if (file.known) co_return;
  if (file.in) {
    Query query;
    query.mutable_stat();
    const auto reply = co_await ask_either(c, file, query);
    file.known = reply->inode();
    co_return;
  }
  auto& exports = file.known.emplace();
  exports.set_number(root_inode);
  exports.set_type(DIRECTORY);
  exports.set_mode(0555);
  exports.set_links(2);
  // Nothing counts the changes to exports, so clients must not rely on an old listing.
  exports.set_change(c.node.options.clock->now_ms());
}

task<shared_reply> find_name(compound& c, std::string name) {
  Query query;
  query.set_look_up(std::move(name));
  // All clients of one user share the item.
  *query.mutable_caller() = caller_in(c, c.file().in.get());
  query.mutable_caller()->clear_client();
  auto reply = co_await ask_either(c, c.file(), query);
  co_return reply;
}

task<shared_reply> find_link_target(compound& c) {
  Query query;
  query.mutable_read_link();
  auto reply = co_await ask_either(c, c.file(), query);
  co_return reply;
}

task<shared_reply> map_for_reading(compound& c, Query& query) {
  shared_reply reply;
  if (is_cached(c.file())) {
    auto mapping = c.node.shared->cache_is_bounded ? bounded_map(c, query) : leased_map(c, query);
    reply = co_await mapping;
  }
  if (!reply) reply = co_await ask_partition(c, c.file(), query);
  co_return reply;
}

// A writer would make its own maps obsolete all the time.
void note_open(compound& c, const StateId& state, std::uint32_t access) {
  if (c.file().in->live) return;
  if (access != share_read) return forget_open(c);
  const auto session = c.session->lock();
  auto& known = session->read_opens;
  if (known.size() == read_opens_max) known.erase(known.begin());
  known[{c.file().in->id, c.file().number}] = {state, c.credential.uid()};
}

void forget_open(compound& c) {
  if (c.file().in && !c.file().in->live)
    c.session->lock()->read_opens.erase({c.file().in->id, c.file().number});
}

}  // namespace dunlin::nfs
