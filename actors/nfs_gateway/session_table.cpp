#include "actors/nfs_gateway/session_table.hpp"

namespace dunlin::nfs {

static constexpr std::size_t kept_reply_bytes_max = 32U << 20U;

served_session::order served_session::judge(std::uint32_t slot_number,
                                            std::uint32_t sequence) const {
  const auto last = slots[slot_number].sequence;
  if (!last) return !was_created_here || sequence == 1 ? order::next : order::ahead;
  const auto step = static_cast<std::int32_t>(sequence - *last);
  if (step <= 0) return step == 0 ? order::repeated : order::behind;
  return step == 1 ? order::next : order::ahead;
}

void served_session::note_renewal(const files::SessionReply& reply) {
  if (reply.tick() < renewed_tick) return;
  renewed_tick = reply.tick();
  has_revoked = std::ranges::count(reply.with_revoked(), record.id().client()) > 0;
  if (has_revoked) read_opens.clear();
}

std::vector<session_table::entry> session_table::of_client(std::uint64_t client) {
  const auto all = all_.lock();
  std::vector<entry> found;
  for (auto one = all->lower_bound({client, 0}); one != all->end() && one->first.first == client;
       ++one)
    found.push_back(one->second);
  return found;
}

session_table::entry session_table::find(const files::SessionId& id) {
  const auto all = all_.lock();
  const auto found = all->find({id.client(), id.number()});
  return found == all->end() ? nullptr : found->second;
}

session_table::entry session_table::put(const files::Session& record, milliseconds renewed_at,
                                        std::uint64_t connection, std::string_view account) {
  const auto all = all_.lock();
  auto& kept = (*all)[{record.id().client(), record.id().number()}];
  if (!kept) kept = std::make_shared<synchronized<served_session>>();
  const auto session = kept->lock();
  if (record.adoptions() >= session->record.adoptions()) session->record = record;
  session->slots.resize(record.channel().slots());
  session->account = account;
  session->renewed_at = std::max(session->renewed_at, renewed_at);
  session->connection = std::max(session->connection, connection);
  session->use(renewed_at);
  session->inform(renewed_at);  // the client may have used another node
  session->read_opens.clear();
  session->opens.forget_all();
  return kept;
}

void session_table::erase(const files::SessionId& id) {
  all_.lock()->erase({id.client(), id.number()});
}

void session_table::keep_reply(served_session::slot& slot, std::uint32_t sequence,
                               std::string_view reply) {
  if (slot.sequence != sequence || reply_bytes_ > kept_reply_bytes_max) return;
  const auto before = slot.reply.capacity();
  slot.reply = reply;
  reply_bytes_ += slot.reply.capacity() - before;
}

session_table::swept session_table::sweep(milliseconds now, milliseconds lease) {
  const auto all = all_.lock();
  std::erase_if(*all,
                [&](const auto& one) { return one.second->lock()->renewed_at < now - 2 * lease; });
  swept found;
  // The sum stays in force during the count, and keeps what other gateways add meanwhile.
  const auto former_bytes = reply_bytes_.load();
  std::size_t bytes = 0;
  for (const auto& [id, kept] : *all) {
    const auto session = kept->lock();
    // It also counts its sweeps, so that a pause of the node does not end a lease.
    if (session->used_at > session->renewed_at)
      found.due.push_back(kept);
    else if (++session->silent_sweeps >= sweeps_per_lease - 1 && now - session->used_at >= lease &&
             session->record.adoptions() == 0 && !std::exchange(session->has_lapsed, true))
      found.silent.push_back(kept);
    for (const auto& slot : session->slots)
      bytes += slot.reply.capacity();
  }
  reply_bytes_ += bytes - former_bytes;
  return found;
}

}  // namespace dunlin::nfs
