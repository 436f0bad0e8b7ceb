#include "actors/partition/raft/raft_codec.hpp"

namespace dunlin::raft {

// On the wire zero means "not given", so both enums of a message are one apart.
static constexpr int kind_offset = 1;
static_assert(static_cast<int>(message_kind::append) + kind_offset == v1::RaftMessage::APPEND);
static_assert(static_cast<int>(message_kind::timeout_now) + kind_offset ==
              v1::RaftMessage::TIMEOUT_NOW);
static_assert(static_cast<int>(message_kind::snapshot_reply) + kind_offset ==
              v1::RaftMessage::SNAPSHOT_REPLY);
static_assert(static_cast<int>(entry_kind::noop) == v1::RaftEntry::NOOP);
static_assert(static_cast<int>(entry_kind::configuration) == v1::RaftEntry::CONFIGURATION);

static void encode(const snapshot& from, v1::RaftSnapshot& to) {
  to.set_index(from.at.index);
  to.set_term(from.at.term);
  for (const auto& voter : from.voters)
    to.add_voters(voter);
  to.set_tick(from.tick);
  to.set_bytes(from.bytes);
  to.set_hash(from.hash);
  to.set_identity(from.identity);
}

static snapshot_ptr decode(const v1::RaftSnapshot& from) {
  auto to = std::make_shared<snapshot>();
  to->at = {from.term(), from.index()};
  to->voters.assign(from.voters().begin(), from.voters().end());
  to->tick = from.tick();
  to->bytes = from.bytes();
  to->hash = from.hash();
  to->identity = from.identity();
  return to;
}

using members = google::protobuf::RepeatedPtrField<v1::RaftMember>;

static lives lives_of(const members& from) {
  lives all;
  for (const auto& member : from)
    all.insert_or_assign(member.node(), member.life());
  return all;
}

static void add_members(const lives& all, members& to) {
  for (const auto& [node, life] : all) {
    auto& member = *to.Add();
    member.set_node(node);
    member.set_life(life);
  }
}

std::optional<configuration> configuration_of(const v1::RaftConfiguration& from) {
  if (from.members().empty()) return std::nullopt;
  return configuration{lives_of(from.members()), lives_of(from.outgoing()), from.order(),
                       from.recoveries()};
}

v1::RaftConfiguration to_message(const configuration& all) {
  v1::RaftConfiguration to;
  add_members(all.voters, *to.mutable_members());
  add_members(all.outgoing, *to.mutable_outgoing());
  to.set_order(all.order);
  to.set_recoveries(all.recoveries);
  return to;
}

configuration_codec stored_configurations() {
  return {[](const configuration& all) {
            return buffer(std::make_shared<const std::string>(to_message(all).SerializeAsString()));
          },
          [](const std::string& bytes) {
            v1::RaftConfiguration from;
            return from.ParseFromString(bytes) ? configuration_of(from) : std::nullopt;
          }};
}

v1::RaftMessage encode(const message& from, partition_id partition) {
  v1::RaftMessage to;
  to.set_partition(partition);
  to.set_kind(static_cast<v1::RaftMessage::Kind>(static_cast<int>(from.kind) + kind_offset));
  to.set_from(from.from);
  to.set_to(from.to);
  to.set_term(from.term);
  to.set_log_index(from.log_index);
  to.set_log_term(from.log_term);
  to.set_commit(from.commit);
  to.set_reject(from.reject);
  to.set_reject_hint(from.reject_hint);
  to.set_reject_hint_term(from.reject_hint_term);
  to.set_read_context(from.read_context);
  to.set_transfer(from.transfer);
  to.set_settled(from.settled);
  to.set_life(from.life);
  to.set_life_of_receiver(from.life_of_receiver);
  to.set_lease_from_us(from.lease_from.count());
  to.set_promise_us(from.promise.count());
  to.set_regrouped(from.regrouped);
  to.set_acknowledged(from.acknowledged);
  to.set_rest(from.rest);
  to.set_needs_state_at(from.needs_state_at);
  if (from.snapshot) encode(*from.snapshot, *to.mutable_snapshot());
  to.mutable_entries()->Reserve(static_cast<int>(from.entries.size()));
  for (const auto& e : from.entries) {
    auto& entry = *to.add_entries();
    entry.set_term(e.term);
    entry.set_index(e.index);
    entry.set_kind(static_cast<v1::RaftEntry::Kind>(e.kind));
    if (e.data) entry.set_data(*e.data);
  }
  return to;
}

std::optional<message> decode(v1::RaftMessage from) {
  if (from.kind() < v1::RaftMessage::APPEND || from.kind() > v1::RaftMessage::SNAPSHOT_REPLY)
    return std::nullopt;
  message to;
  to.kind = static_cast<message_kind>(from.kind() - kind_offset);
  to.from = from.from();
  to.to = from.to();
  to.term = from.term();
  to.log_index = from.log_index();
  to.log_term = from.log_term();
  to.commit = from.commit();
  to.reject = from.reject();
  to.reject_hint = from.reject_hint();
  to.reject_hint_term = from.reject_hint_term();
  to.read_context = from.read_context();
  to.transfer = from.transfer();
  to.settled = from.settled();
  to.life = from.life();
  to.life_of_receiver = from.life_of_receiver();
  to.lease_from = lease_time{from.lease_from_us()};
  to.promise = lease_time{from.promise_us()};
  to.regrouped = from.regrouped();
  to.acknowledged = from.acknowledged();
  to.rest = from.rest();
  to.needs_state_at = from.needs_state_at();
  if (from.has_snapshot()) to.snapshot = decode(from.snapshot());
  to.entries.reserve(static_cast<std::size_t>(from.entries_size()));
  for (auto& e : *from.mutable_entries()) {
    if (!v1::RaftEntry::Kind_IsValid(e.kind())) return std::nullopt;
    const auto kind = static_cast<entry_kind>(e.kind());
    buffer data;
    if (kind != entry_kind::noop)
      data = std::make_shared<const std::string>(std::move(*e.mutable_data()));
    to.entries.push_back({e.term(), e.index(), kind, std::move(data)});
  }
  return to;
}

}  // namespace dunlin::raft
