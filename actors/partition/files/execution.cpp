#include "actors/partition/files/execution.hpp"

#include "actors/partition/files/chain_steps.hpp"
#include "actors/partition/files/delegations.hpp"
#include "actors/partition/files/operations.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/files/clients.hpp"
#include "runtime/files/acl.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

/// Sequences wrap, and a slot counts on in other shards. Only one this close behind is older.
constexpr std::uint32_t late_sequences_max = 1U << 24U;
constexpr std::int64_t late_ms_max = 86'400'000;

/// Turns what an operation throws into its reply, and then returns false.
bool guarded(Reply& reply, const std::function<void()>& operation) {
  const auto fail = [&](Error code) -> Reply& {
    reply.Clear();
    reply.set_error(code);
    return reply;
  };
  try {
    operation();
    return true;
  } catch (const refusal& why) {
    fail(why.code);
  } catch (const conflict& why) {
    *fail(why.code).mutable_conflict() = why.with;
  } catch (const crowded_cell& cell) {
    fail(ERR_FOLD_NEEDED).set_cell(cell.index);
  } catch (const elsewhere& rows) {
    fail(ERR_ELSEWHERE).set_shard(rows.shard);
  } catch (const busy& with) {
    fail(ERR_BUSY).set_shard(with.shard);
    reply.set_transaction(with.transaction);
  }
  return false;
}

/// Gives the inodes of a reply the form that clients see.
void present_inodes(const view& in, Reply& reply) {
  const auto present = [&](Inode& file) {
    file.clear_names();
    if (file.has_acl() && in.has_rules_of_23()) file.set_shown_mode(acl::shown_mode(file));
  };
  if (reply.has_inode()) present(*reply.mutable_inode());
  for (auto& one : *reply.mutable_entries())
    present(*one.mutable_inode());
}

/// Makes an NFS operation run at most once, through however many access nodes it comes.
class request_slot {
public:
  request_slot(transaction& tx, const Command& command)
      : tx_(tx),
        command_(command),
        stamp_(command.stamp()),
        at_(rows::slot.beside(command.inode()) / owner() / stamp_.slot()),
        slot_(command.has_stamp() ? tx.get(at_).value_or(Slot()) : Slot()) {}

  /// Returns false if the operation must not run.
  bool admit(Reply& reply) {
    // The client has gone on since a delayed close, so the seqid of its state guards it instead.
    if (is_overtaken_close()) return true;
    if (is_superseded() && !planted(bug::former_node_not_fenced)) {
      reply.set_error(ERR_SEQ_MISORDERED);
      return false;
    }
    if (stamp_.session() != slot_.session() || stamp_.sequence() != slot_.sequence())
      slot_.clear_steps();
    const auto step = std::ranges::find(slot_.steps(), stamp_.operation(), &Slot::Step::operation);
    if (step == slot_.steps().end() || planted(bug::slot_reply_forgotten)) return true;
    DUNLIN_REACHED("files.answered_from_slot");
    reply = step->reply();
    return false;
  }

  void keep(const Reply& reply) {
    if (!command_.has_stamp() || is_internal(reply.error()) || awaits_recall(command_, reply) ||
        is_overtaken_close() || (command_.delayed() && reply.error() != OK))
      return;
    auto next = slot_;
    next.set_session(stamp_.session());
    next.set_sequence(stamp_.sequence());
    if (command_.has_tuning()) next.set_time_ms(tx_.now_ms());
    auto& step = *next.add_steps();
    step.set_operation(stamp_.operation());
    *step.mutable_reply() = reply;
    step.mutable_reply()->set_transaction(command_.chain().id());
    step.mutable_reply()->clear_ordinary_open();  // it may have changed before a repeat comes
    tx_.put(at_, next);
    // The janitor finds the slots of expired clients by this row.
    const auto holder = rows::holder.beside(command_.inode()) / owner();
    if (slot_.session() == 0 && !tx_.get(holder)) tx_.put(holder, {});
  }

private:
  std::uint64_t owner() const {
    return stamp_.host() != 0 ? stamp_.host() : command_.caller().client();
  }

  bool is_overtaken_close() const { return command_.delayed() && is_superseded(); }

  bool is_superseded() const {
    if (stamp_.host() != 0) return false;
    if (stamp_.session() != slot_.session()) return stamp_.session() < slot_.session();
    return slot_.sequence() - stamp_.sequence() - 1 < late_sequences_max &&
           (slot_.time_ms() == 0 || tx_.now_ms() - slot_.time_ms() < late_ms_max);
  }

  transaction& tx_;
  const Command& command_;
  const Stamp& stamp_;
  row<Slot> at_;
  Slot slot_;
};

void run_once(transaction& tx, const Command& command, Reply& reply) {
  request_slot slot(tx, command);
  if (!slot.admit(reply)) return;
  tx.is_watched =
      machine::rules_of(tx.stored().partition(), tx.stored().bucket_id()).has_watched_ms();
  const auto conclude = [&] {
    reply.mutable_callbacks()->Add(tx.callbacks.begin(), tx.callbacks.end());
    slot.keep(reply);
    if (!command.chain().id().empty()) *reply.mutable_decision() = decide(tx, command.chain());
    tx.commit();
    reply.mutable_chores()->Add(tx.chores.begin(), tx.chores.end());
  };
  std::vector<State> delegations;
  const auto has_run = guarded(reply, [&] {
    run_command(tx, command, reply);
    charge_quotas(tx);
    delegations = delegations_in_the_way(tx);
    require(delegations.empty(), ERR_DELAY);
    present_inodes(tx, reply);
    conclude();
  });
  if (has_run || is_internal(reply.error())) return;
  tx.discard();
  tx.callbacks.clear();
  for (const auto& one : delegations)
    recall(tx, one);
  if (reply.error() == ERR_DENIED) add_waiter(tx, command, reply.conflict());
  conclude();
}

/// A converter that was overtaken must not bring back a file that a client has removed since.
void require_frozen(machine::module_writer& stored) {
  const auto rules = machine::rules_of(stored.partition(), stored.bucket_id());
  require(rules.conversion() == v1::BucketRules::FROZEN, ERR_STALE);
}

}  // namespace

void execute(const piece& here, machine::module_writer& stored, const Command& command,
             Reply& reply) {
  row_source source(here, command);
  transaction tx(source, command, &stored);
  guarded(reply, [&] {
    if (command.has_step()) {
      run_step(tx, stored, command.step(), reply);
      return tx.commit();
    }
    if (command.converts()) require_frozen(stored);
    if (!command.chain().id().empty()) begin_decision(tx, stored, command.chain());
    run_once(tx, command, reply);
  });
  // After these errors, the writer sends the same pages again.
  if (reply.error() == ERR_FOLD_NEEDED || reply.error() == ERR_TRIMMING || must_repeat(reply) ||
      awaits_recall(command, reply))
    return;
  const auto shard =
      command.has_put_object() ? command.tuning().shard() : shard_of(command.inode());
  for (const auto& data : command.data())
    if (data.has_pages() && !data.has_lender() && here.has(shard))
      stored.beside(shard_key(shard))
          .discard(tables::segments, keys::number(data.id()), data.pages());
}

void execute(const piece& here, const Query& query, Reply& reply) {
  row_source source(here, query);
  guarded(reply, [&] {
    if (!query.has_plan()) {
      run_query(view(source), query, reply);
      // A reader without the keys would take cipher text for the contents.
      return require(
          query.decrypts() || std::ranges::none_of(reply.map().pieces(), &Map::Piece::has_cipher),
          ERR_IO);
    }
    transaction tx(source, query.plan(), nullptr);
    run_once(tx, query.plan(), reply);
  });
  present_inodes(view(source), reply);
  if (query.has_plan() && !must_repeat(reply)) reply.Clear();
  if (reply.error() == ERR_BUSY)
    *reply.mutable_piece() = here.described();
  else if (reply.error() == ERR_ELSEWHERE || query.has_plan())
    source.report(reply);
}

}  // namespace dunlin::files
