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

session_table::entry session_table::find(const files::SessionId& id) const {
  const auto found = all_.find({id.client(), id.number()});
  return found == all_.end() ? nullptr : found->second;
}

session_table::entry session_table::put(const files::Session& record, milliseconds renewed_at,
                                        std::uint64_t connection) {
  auto& session = all_[{record.id().client(), record.id().number()}];
  if (!session) session = std::make_shared<served_session>();
  if (record.adoptions() >= session->record.adoptions()) session->record = record;
  session->slots.resize(record.channel().slots());
  session->renewed_at = std::max(session->renewed_at, renewed_at);
  session->connection = std::max(session->connection, connection);
  // The client may have used another node.
  session->informed_at = std::max(session->informed_at, renewed_at);
  session->read_opens.clear();
  return session;
}

void session_table::erase(const files::SessionId& id) { all_.erase({id.client(), id.number()}); }

void session_table::keep_reply(served_session::slot& slot, std::uint32_t sequence,
                               std::string_view reply) {
  if (slot.sequence != sequence || reply_bytes_ > kept_reply_bytes_max) return;
  const auto before = slot.reply.capacity();
  slot.reply = reply;
  reply_bytes_ += slot.reply.capacity() - before;
}

std::vector<session_table::entry> session_table::sweep(milliseconds renewed_since) {
  std::erase_if(all_, [&](const auto& one) { return one.second->renewed_at < renewed_since; });
  std::vector<entry> due;
  reply_bytes_ = 0;
  for (const auto& [id, session] : all_) {
    if (session->used_at > session->renewed_at) due.push_back(session);
    for (const auto& slot : session->slots)
      reply_bytes_ += slot.reply.capacity();
  }
  return due;
}

}  // namespace dunlin::nfs
