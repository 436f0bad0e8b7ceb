// NFS clients and their sessions, in the root partition (F12, B12; RFC 8881, 18.35 and 18.36).
#include "actors/partition/files/module.hpp"
#include "actors/partition/files/states.hpp"
#include "messages/files/clients.hpp"
#include "runtime/crypto/hash.hpp"

#include <algorithm>

namespace dunlin::files {

namespace {

constexpr std::uint32_t clients_max = 65'536;
constexpr int client_sessions_max = 16;
constexpr std::size_t listed_clients_max = 128;

const auto client_rows = row<Client>(tables::clients, "c").beside(0);
const auto count_row = row<ClientCount>(tables::clients, "n").beside(0);
const auto context_rows = row<SecurityContext>(tables::clients, "k").beside(0);
const auto context_count_row = row<ClientCount>(tables::clients, "m").beside(0);

row<ClientsOfOwner> owner_row(const Client& client) {
  return row<ClientsOfOwner>(tables::clients, "o").beside(0) / crypto::sha256::of(client.owner());
}

Client find_client(const view& in, std::uint64_t id, Error otherwise = ERR_STALE_CLIENTID) {
  auto client = in.get(client_rows / id);
  require(client.has_value(), otherwise);
  return std::move(*client);
}

auto find_session(Client& client, const SessionId& id) {
  const auto found = std::ranges::find(*client.mutable_sessions(), id.number(),
                                       [](const Session& one) { return one.id().number(); });
  require(found != client.mutable_sessions()->end(), ERR_BADSESSION);
  return found;
}

void store_renewed(transaction& tx, Client& client) {
  client.set_renewed_tick(tx.next_tick());
  client.clear_lapsed();
  tx.put(client_rows / client.id(), client);
}

/// Makes `id` the owner's confirmed or unconfirmed client, or with 0 removes that link.
void link_owner(transaction& tx, const Client& client, std::uint64_t id) {
  auto count = tx.get(count_row).value_or(ClientCount());
  count.set_clients(count.clients() + (id == 0 ? -1 : 1));
  require(count.clients() <= clients_max, ERR_NOSPC);
  tx.put(count_row, count);
  auto known = tx.get(owner_row(client)).value_or(ClientsOfOwner());
  client.confirmed() ? known.set_confirmed(id) : known.set_unconfirmed(id);
  if (known.confirmed() == 0 && known.unconfirmed() == 0) return tx.erase(owner_row(client));
  tx.put(owner_row(client), known);
}

void drop_client(transaction& tx, std::uint64_t id) {
  if (const auto client = tx.get(client_rows / id)) link_owner(tx, *client, 0);
  tx.erase(client_rows / id);
}

/// Only the user id is known of a client that an earlier release has registered.
bool is_same_principal(const Client& known, const Client& other) {
  if (!known.has_principal() || !other.has_principal()) return known.uid() == other.uid();
  return known.principal() == other.principal() &&
         (!known.principal().empty() || known.uid() == other.uid());
}

/// A reboot keeps the address as a rule, and never brings an earlier verifier back.
bool is_another_machine(const Client& known, const Client& other) {
  return !is_same_principal(known, other) || known.former_verifier() == other.verifier() ||
         host_of(known.address()) != host_of(other.address());
}

/// Returns whether another principal may take the client's name.
bool is_abandoned(const Client& known) {
  // The first OPEN of an NFSv4.0 client counts as its RECLAIM_COMPLETE.
  const auto has_never_opened =
      is_minor_zero(known.id()) && known.registered_ms() != 0 && !known.reclaimed();
  // A client keeps its locks while it replaces its session.
  return known.lapsed() ||
         (known.principal().empty() && (known.sessions().empty() || has_never_opened));
}

/// Each SETCLIENTID replaces the one before it that is not confirmed (RFC 7530, 16.33.5).
void await_confirmation(transaction& tx, Client& confirmed, std::uint64_t number) {
  confirmed.set_confirmation(number);
  tx.put(client_rows / confirmed.id(), confirmed);
}

Client exchange_id(transaction& tx, const SessionCommand::Exchange& wish, SessionReply& reply) {
  auto client = wish.client();
  const auto known = tx.get(owner_row(client)).value_or(ClientsOfOwner());
  auto confirmed = tx.get(client_rows / known.confirmed());
  const auto same_user = confirmed && is_same_principal(*confirmed, client);
  const auto is_same_boot = same_user && confirmed->verifier() == client.verifier();
  if (same_user && is_minor_zero(confirmed->id()) && tx.has_rules_of_22()) {
    await_confirmation(tx, *confirmed, is_same_boot ? tx.next_tick() : 0);
    drop_client(tx, known.unconfirmed());
  }
  if (is_same_boot) return *confirmed;
  require(!wish.update(), !confirmed ? ERR_NOENT : !same_user ? ERR_PERM : ERR_NOT_SAME);
  if (confirmed && client.has_principal()) {
    if (is_another_machine(*confirmed, client) && !confirmed->sessions().empty() &&
        !confirmed->lapsed())
      reply.set_namesake(confirmed->address());
    client.set_former_verifier(confirmed->verifier());
  }
  if (confirmed && !same_user) {
    require(is_abandoned(*confirmed), ERR_CLID_INUSE);
    drop_client(tx, confirmed->id());
  }
  drop_client(tx, known.unconfirmed());
  require(client.id() != 0 && !tx.get(client_rows / client.id()), ERR_DELAY);
  link_owner(tx, client, client.id());
  if (tx.has_rules_of_22()) client.set_registered_ms(tx.now_ms());
  store_renewed(tx, client);
  return client;
}

/// The record from before the client's reboot ends here, and with it the right to its locks.
void confirm(transaction& tx, Client& client, SessionReply& reply) {
  const auto known = tx.get(owner_row(client)).value_or(ClientsOfOwner());
  const auto former = tx.get(client_rows / known.confirmed()).value_or(Client());
  for (const auto& session : former.sessions())
    *reply.add_replaced() = session.id();
  drop_client(tx, former.id());
  link_owner(tx, client, 0);
  client.set_confirmed(true);
  link_owner(tx, client, client.id());
}

Session create_session(transaction& tx, const SessionCommand::Create& wish, SessionReply& reply) {
  auto session = wish.session();
  auto client = find_client(tx, session.id().client());
  if (client.confirmed() && wish.sequence() == client.sequence()) return client.last_created();
  require(client.confirmed() || client.registered_ms() == 0 || client.lease_ms() == 0 ||
              tx.now_ms() - client.registered_ms() <= client.lease_ms(),
          ERR_STALE_CLIENTID);
  require(client.confirmed() || wish.uid() == client.uid(), ERR_CLID_INUSE);
  require(wish.sequence() == client.sequence() + 1, ERR_SEQ_MISORDERED);
  require(client.sessions_size() < client_sessions_max, ERR_NOSPC);
  if (!client.confirmed()) confirm(tx, client, reply);
  session.set_tick(tx.next_tick());
  while (std::ranges::count(client.sessions(), session.index(), &Session::index) > 0)
    session.set_index(session.index() + 1);
  client.set_sequence(wish.sequence());
  *client.add_sessions() = *client.mutable_last_created() = session;
  store_renewed(tx, client);
  return session;
}

void bind_back_channel(const transaction& tx, BackChannel& back, const BackChannel& wish) {
  if (!wish.credential().empty()) {
    back.set_program(wish.program());
    back.set_credential(wish.credential());
  }
  if (wish.node().empty()) return;
  require(wish.secure() || !back.secure(), ERR_INVAL);  // callbacks carry file handles
  back.set_node(wish.node());
  back.set_secure(wish.secure());
  if (tx.has_rules_of_23()) back.set_peer(wish.peer());
}

Session adopt_session(transaction& tx, const Session& wish, SessionReply& reply) {
  auto client = find_client(tx, wish.id().client(), ERR_BADSESSION);
  auto& session = *find_session(client, wish.id());
  if (session.node() != wish.node() || session.incarnation() != wish.incarnation())
    session.set_adoptions(session.adoptions() + 1);
  session.set_node(wish.node());
  session.set_incarnation(wish.incarnation());
  if (wish.has_back() && session.has_back())
    bind_back_channel(tx, *session.mutable_back(), wish.back());
  if (!client.revoked().empty()) reply.add_with_revoked(client.id());
  store_renewed(tx, client);
  return session;
}

void renew_sessions(transaction& tx, const SessionCommand::Renew& wish, SessionReply& reply) {
  for (int position = 0; position < wish.sessions_size(); ++position)
    try {
      auto client = find_client(tx, wish.sessions(position).client());
      find_session(client, wish.sessions(position));
      store_renewed(tx, client);
      if (!client.revoked().empty()) reply.add_with_revoked(client.id());
    } catch (const refusal&) {
      reply.add_gone(position);
    }
}

void destroy_session(transaction& tx, const SessionId& id) {
  auto client = find_client(tx, id.client(), ERR_BADSESSION);
  client.mutable_sessions()->erase(find_session(client, id));
  store_renewed(tx, client);
}

void complete_reclaim(transaction& tx, std::uint64_t id) {
  auto client = find_client(tx, id, ERR_BADSESSION);
  require(!client.reclaimed(), ERR_COMPLETE_ALREADY);
  client.set_reclaimed(true);
  store_renewed(tx, client);
}

void note_lapse(transaction& tx, const SessionCommand::Lapse& wish, SessionReply& reply) {
  auto client = find_client(tx, wish.client());
  // Another node may have served a request, and hold its renewal back.
  const auto has_moved = client.sessions_size() != 1 || client.sessions(0).adoptions() > 0;
  require(client.renewed_tick() <= wish.renewed_tick() && !client.lapsed() &&
              !(wish.unmoved() && has_moved),
          ERR_CLIENTID_BUSY);
  client.set_lapsed(true);
  tx.put(client_rows / client.id(), client);
  reply.add_clients()->set_address(client.address());
}

void note_sequence(transaction& tx, const SessionCommand::NoteSequence& wish) {
  auto client = find_client(tx, wish.session().client(), ERR_BADSESSION);
  find_session(client, wish.session())->mutable_back()->set_sequence(wish.sequence());
  tx.put(client_rows / client.id(), client);
}

void note_revoked(transaction& tx, const SessionCommand::NoteRevoked& wish, SessionReply& reply) {
  auto client = find_client(tx, wish.client());
  auto& all = *client.mutable_revoked();
  for (const auto& one : wish.freed())
    all.erase(std::remove(all.begin(), all.end(), one), all.end());
  for (const auto& one : wish.added())
    if (all.size() < revocations_max && std::count(all.begin(), all.end(), one) == 0)
      *all.Add() = one;
  tx.put(client_rows / client.id(), client);
  if (!all.empty()) reply.add_with_revoked(client.id());
}

std::uint32_t count_contexts(transaction& tx, int step) {
  auto count = tx.get(context_count_row).value_or(ClientCount());
  count.set_clients(count.clients() + step);
  tx.put(context_count_row, count);
  return count.clients();
}

void drop_context(transaction& tx, const std::string& handle) {
  if (tx.get(context_rows / handle)) count_contexts(tx, -1);
  tx.erase(context_rows / handle);
}

/// At the limit, those that would end first make room. Their clients simply sign in again.
void put_context(transaction& tx, const SecurityContext& added) {
  const auto is_full = count_contexts(tx, 1) > clients_max;
  for (const auto& one : tx.scan(context_rows, 4))
    if (is_full || std::cmp_less(one.number(), tx.now_ms())) drop_context(tx, one.rest);
  tx.put(context_rows / added.handle(), added);
}

void run(transaction& tx, const SessionCommand& command, SessionReply& reply) {
  using is = SessionCommand;
  switch (command.body_case()) {
    case is::kExchange: *reply.add_clients() = exchange_id(tx, command.exchange(), reply); return;
    case is::kCreate:
      *reply.mutable_session() = create_session(tx, command.create(), reply);
      return;
    case is::kAdopt: *reply.mutable_session() = adopt_session(tx, command.adopt(), reply); return;
    case is::kBind: *reply.mutable_session() = adopt_session(tx, command.bind(), reply); return;
    case is::kLapse: return note_lapse(tx, command.lapse(), reply);
    case is::kNoteSequence: return note_sequence(tx, command.note_sequence());
    case is::kNoteRevoked: return note_revoked(tx, command.note_revoked(), reply);
    case is::kRenew: return renew_sessions(tx, command.renew(), reply);
    case is::kDestroySession: return destroy_session(tx, command.destroy_session());
    case is::kReclaimComplete: return complete_reclaim(tx, command.reclaim_complete());
    case is::kPutContext: return put_context(tx, command.put_context());
    case is::kDropContext: return drop_context(tx, command.drop_context());
    case is::kDestroyClient:
      require(find_client(tx, command.destroy_client()).sessions().empty(), ERR_CLIENTID_BUSY);
      return drop_client(tx, command.destroy_client());
    case is::kExpire:
      require(find_client(tx, command.expire().client()).renewed_tick() ==
                  command.expire().renewed_tick(),
              ERR_CLIENTID_BUSY);
      return drop_client(tx, command.expire().client());
    case is::BODY_NOT_SET: throw refusal{ERR_INVAL};
  }
}

machine::status::Status apply_to_sessions(machine::module_writer& stored,
                                          const SessionCommand& command, SessionReply& reply) {
  try {
    const piece root(stored);
    row_source source(root, Command::default_instance());
    transaction tx(source, Command::default_instance(), &stored);
    run(tx, command, reply);
    tx.commit();
    if (tx.has_rules_of_22()) reply.set_tick(tx.last_tick());
  } catch (const refusal& why) {
    reply.set_error(why.code);
  }
  return machine::status::OK;
}

machine::status::Status answer_from_sessions(const machine::module_reader& stored,
                                             const SessionQuery& query, SessionReply& reply) {
  const piece root(stored);
  row_source source(root, Query::default_instance());
  const view in(source);
  if (query.has_find_context()) {
    if (auto found = in.get(context_rows / query.find_context())) *reply.mutable_context() = *found;
    return machine::status::OK;
  }
  const auto all = query.has_find() ? in.scan(client_rows / query.find(), 1)
                                    : in.scan(client_rows, listed_clients_max,
                                              keys::number(query.list_after()) + '\0');
  for (const auto& one : all)
    *reply.add_clients() = one.value;
  reply.set_more(all.size() == listed_clients_max);
  return machine::status::OK;
}

}  // namespace

machine::module_spec session_commands() {
  using namespace machine;
  const table_spec spec{tables::clients, "nfs_clients", since_release{17}, placed::in_root,
                        in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing,
                        not_weighed,     not_in_quota};
  return {session_protocol, {spec}, apply_to_sessions, answer_from_sessions};
}

}  // namespace dunlin::files
