// The commands that run under an object's key when it becomes a file (docs/decisions/0046).
#include "actors/partition/files/module.hpp"
#include "actors/partition/files/piece.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/versions.hpp"

namespace dunlin::files {

namespace {

constexpr int dropped_objects_max = 200;

void change_loans(machine::module_writer& stored, const LoanCommand& command, Reply& reply) {
  auto& at = stored.partition();
  const auto item =
      machine::item_of(stored.bucket_id(), stored.key(), command.loans(0).upload_id());
  const auto named = machine::own_runs(at, item);
  machine::row_changes added;
  for (const auto& one : command.loans()) {
    const auto suffix = machine::loan_suffix(item, one.run(), one.segment());
    if (!page_run::last_page(one.run())) return reply.set_error(ERR_INVAL);
    const auto is_named = named.contains(one.run().first_page());
    if (command.step() == LoanCommand::RETURN)
      machine::end_loan(at, item.bucket_id(), item.key(), suffix, is_named);
    else if (is_named || machine::is_lent(at, item, one.run()))
      added[{machine::loan_table, suffix}].emplace().set_payload(one.run().SerializeAsString());
    else
      return reply.set_error(ERR_STALE);
  }
  if (stored.commit(added) != machine::status::OK) reply.set_error(ERR_INVAL);
}

void drop_objects(machine::module_writer& stored, Reply& reply) {
  auto& at = stored.partition();
  if (machine::rules_of(at, stored.bucket_id()).conversion() != v1::BucketRules::CONVERTED)
    return reply.set_error(ERR_PRECONDITION);
  const auto first_tick = stored.tick();
  auto key = stored.first_key(table::objects, stored.key());
  for (; key && stored.owns(*key); key = stored.first_key(table::objects, *key + '\0')) {
    if (stored.tick() - first_tick >= dropped_objects_max) return reply.set_cursor(*key);
    if (machine::has_rules_of_22(at.state)) {
      // The object lives on as a file, so its removal causes no event.
      const machine::object_name name{stored.bucket_id(), *key};
      if (const auto row = machine::find_newest(at, name)) machine::drop_version(at, name, *row);
      continue;
    }
    v1::DeleteObjects wish;
    wish.set_bucket_id(stored.bucket_id());
    wish.add_keys(*key);
    if (machine::apply(at, wish).status() != machine::status::OK) return reply.set_error(ERR_IO);
  }
  reply.set_cursor(at.next_key(stored.bucket_id()));
}

machine::status::Status apply_to_loans(machine::module_writer& stored, const LoanCommand& command,
                                       Reply& reply) {
  if (command.step() == LoanCommand::DROP_OBJECTS) drop_objects(stored, reply);
  if (!command.loans().empty()) change_loans(stored, command, reply);
  return machine::status::OK;
}

machine::status::Status refuse_query(const machine::module_reader&, const Nothing&, Reply&) {
  return machine::status::INVALID;
}

}  // namespace

machine::module_spec loan_commands() {
  using namespace machine;
  // A restore gives each file pages of its own, so a backup needs no loans.
  const table_spec spec{loan_table,     "page_loans",  since_release{17}, placed::by_key,
                        in_backups::no, compared::yes, keeps_bucket::no,  pages_of::nothing,
                        not_weighed,    not_in_quota};
  return {loan_protocol, {spec}, apply_to_loans, refuse_query};
}

}  // namespace dunlin::files
