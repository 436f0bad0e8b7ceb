#include "actors/nfs_gateway/back_channel.hpp"

#include "runtime/nfs/wire.hpp"

namespace dunlin::nfs {

static constexpr std::chrono::seconds callback_timeout{10}, recall_repeat{5};
static constexpr std::size_t waiting_callbacks_max = 4096, introduced_max = 64;

void back_channel::bind(std::weak_ptr<rpc::back_link> to, std::uint64_t connection) {
  link = std::move(to);
  ++binding;
  bound_connection = connection;
  is_in_step = is_faulty = is_sending = false;
  asked_at.reset();
  introduce(connection);
}

void back_channel::introduce(std::uint64_t connection) {
  introduced_.insert(connection);
  if (introduced_.size() > introduced_max) introduced_.erase(introduced_.begin());
}

bool back_channel::is_open(time now) const {
  const auto alive = link.lock();
  return alive && alive->is_open() && (!asked_at || now - *asked_at < callback_timeout);
}

std::uint32_t back_channel::status(const files::BackChannel& record, std::string_view node,
                                   std::uint64_t connection, time now) const {
  if (record.node().empty()) return 0;
  if (is_faulty) return status_flag::back_channel_fault;
  // Another node may have the channel. A new connection may replace that one, or be another of
  // the same client. The client's BIND_CONN_TO_SESSION tells them apart.
  const auto is_up = record.node() == node ? is_open(now) : introduced_.contains(connection);
  return is_up ? 0 : status_flag::path_down | status_flag::session_path_down;
}

void back_channel::add(const files::Callback& callback, time now) {
  if (waiting.size() >= waiting_callbacks_max) return;
  if (callback.kind() == files::Callback::RECALL) {
    if (quiet_until_.size() >= 2 * waiting_callbacks_max)
      std::erase_if(quiet_until_, [](const auto& one) { return one.second != time::max(); });
    auto& until = quiet_until_[{callback.bucket_id(), callback.state()}];
    if (now < until) return;
    until = time::max();
  }
  waiting.push_back(callback);
}

void back_channel::finish(bool was_taken, time now) {
  const auto found = quiet_until_.find({waiting.front().bucket_id(), waiting.front().state()});
  waiting.pop_front();
  if (found == quiet_until_.end()) return;
  // A recall can overtake the reply that grants its delegation, and is then refused.
  if (was_taken)
    found->second = now + recall_repeat;
  else
    quiet_until_.erase(found);
}

std::string callback_record(const files::Session& session, std::uint32_t xid,
                            std::uint32_t sequence, std::string_view operation) {
  constexpr std::uint32_t callback_version = 1;
  const auto& back = session.back();
  rpc::writer out;
  out.u32(xid).u32(0).u32(rpc_version).u32(back.program()).u32(callback_version);
  out.u32(compound_procedure).fixed(back.credential()).u32(auth_none).opaque("");
  out.opaque("").u32(back.minor()).u32(0).u32(operation.empty() ? 1 : 2);
  out.u32(cb_op::sequence).u64(session.id().client()).u64(session.id().number()).u32(sequence);
  out.u32(0).u32(0).flag(false).u32(0);  // the first slot, no cached reply, no referring calls
  return out.fixed(operation).bytes;
}

std::optional<callback_outcome> read_callback_reply(std::string_view record) try {
  rpc::reader in(record);
  in.u64();   // the xid and the message type
  in.u32(0);  // the call was accepted
  in.u32();
  in.opaque();
  in.u32(0);  // and executed
  callback_outcome outcome;
  outcome.status = static_cast<files::Error>(in.u32(INT32_MAX));
  in.opaque();
  outcome.took_slot = in.u32() > 0 && in.u32() == cb_op::sequence && in.u32() == files::OK;
  return outcome;
} catch (const rpc::bad_xdr&) {
  return std::nullopt;
}

}  // namespace dunlin::nfs
