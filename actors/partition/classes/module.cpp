#include "actors/partition/classes/module.hpp"

#include "actors/partition/classes/naming.hpp"
#include "actors/partition/classes/walk.hpp"
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/rules_of_release.hpp"
#include "actors/partition/machine/shares.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::classes {
namespace {

using namespace machine;

constexpr std::size_t reservations_at_once = 64;

bool is_here(const context& at, const v1::Item& item) {
  return (item.upload_id().empty() || item.upload_id().size() == keys::id_bytes) &&
         at.owns_place(item.bucket_id(), item.key()) == status::OK;
}

bool is_here(const context& at, const Reservation& pages) {
  return is_here(at, pages.item()) && page_run::last_page(pages.run());
}

std::string row_of(const Reservation& pages) {
  const auto& item = pages.item();
  return keys::pages(keys::item(item.bucket_id(), item.key(), item.upload_id()),
                     pages.run().replica_set(), pages.run().first_page());
}

/// Reads the parts of an upload once for all its reservations, which are neighbours.
class name_finder {
public:
  bool is_named(const context& at, const Reservation& pages) {
    if (const auto item = pages.item().SerializeAsString(); std::exchange(item_, item) != item)
      test_ = naming_test(at, pages.item());
    return test_(pages.run());
  }

private:
  std::string item_;
  std::function<bool(const v1::PageRun&)> test_;
};

status::Status relayout(context& at, const Holding& from, const v1::Layout& to) {
  const auto& item = from.item();
  if (!is_here(at, item) || !page_run::fits(to, bytes_in(from.layout()))) return status::INVALID;
  if (rules_of(at, item.bucket_id()).conversion() != v1::BucketRules::UNCONVERTED)
    return status::BUCKET_STATE;
  const object_name name{item.bucket_id(), item.key()};
  const auto is_careless = planted(bug::relayout_from_unchecked);
  auto version = is_careless ? find_newest(at, name) : find_at(at, name, from.place());
  if (!version || version->record.upload_id() != item.upload_id())
    return status::PRECONDITION_FAILED;
  const auto row =
      item.upload_id().empty()
          ? ""
          : keys::part(keys::upload(item.bucket_id(), item.key(), item.upload_id()), from.part());
  auto part = row.empty() ? std::nullopt : at.get<v1::PartRecord>(table::parts, row);
  const auto present = (part ? part->layout() : version->record.layout()).SerializeAsString();
  if (present == to.SerializeAsString()) return status::OK;
  if (present != from.layout().SerializeAsString() && !is_careless)
    return status::PRECONDITION_FAILED;
  if (fenced(at, item, to) || buried(at, item, to)) return status::FENCED;
  DUNLIN_REACHED("classes.layout_replaced");
  if (!part) {
    replace_pages(at, name, std::move(*version), to);
    return status::OK;
  }
  at.bury(item, std::exchange(*part->mutable_layout(), to));
  at.put(table::parts, row, *part);
  // Cached records contain the runs of their parts.
  return rewrite_version(at, name, std::move(*version)).status();
}

status::Status reserve(context& at, Reservation pages) {
  if (!is_here(at, pages)) return status::INVALID;
  // The garbage would settle this reservation, and could be deleted before the next page arrives.
  if (has_rules_of_23(at.state) && is_garbage(at, pages.item(), pages.run())) return status::FENCED;
  pages.set_since_ms(at.state.leader_time_ms());
  v1::ModuleRecord record;
  record.set_payload(pages.SerializeAsString());
  at.next_tick();
  at.put(reservation_table, row_of(pages), record);
  return status::OK;
}

status::Status apply_to_pages(module_writer& rows, const PageCommand& command, PageReply& reply) {
  auto& at = rows.partition();
  if (command.has_relayout())
    return relayout(at, command.relayout().from(), command.relayout().to());
  if (command.has_reserve()) return reserve(at, command.reserve());
  reply.set_returned(end_shares(at, command.debts()));
  name_finder names;
  for (const auto& pages : command.settle()) {
    if (!is_here(at, pages)) continue;
    at.next_tick();
    if (!names.is_named(at, pages)) abandon(at, pages.item(), pages.run());
    at.store.erase(reservation_table, row_of(pages));
  }
  return status::OK;
}

void list_reservations(const context& at, const std::string& from, PageReply& reply) {
  std::vector<Reservation> found;
  at.store.scan(reservation_table, from, [&](std::string_view row, std::string_view value) {
    if (found.size() == reservations_at_once)
      reply.set_next_reservation(std::string(row));
    else
      found.push_back(
          context::parse<Reservation>(context::parse<v1::ModuleRecord>(value).payload()));
    return reply.next_reservation().empty();
  });
  name_finder names;
  for (auto& one : found) {
    if (!is_here(at, one)) continue;
    one.set_named(names.is_named(at, one));
    one.set_since_ms(at.believed(one.since_ms()));
    *reply.add_reservations() = std::move(one);
  }
}

status::Status answer_about_pages(const module_reader& rows, const PageQuery& query,
                                  PageReply& reply) {
  const auto& at = rows.partition();
  if (query.has_reservations_from())
    list_reservations(at, query.reservations_from(), reply);
  else if (query.has_are_named())
    confirm_names(at, query.are_named(), reply);
  else if (query.has_walk() && !rows.bucket_id().empty() && query.walk().key() == rows.key())
    list_holdings(at, rows.bucket_id(), query.walk(), reply);
  else if (const auto& pages = query.is_named(); is_here(at, pages))
    reply.set_named(name_finder().is_named(at, pages) &&
                    !is_garbage(at, pages.item(), pages.run()));
  else
    return status::INVALID;
  return status::OK;
}

}  // namespace

machine::module_spec page_commands() {
  module_spec spec{
      protocol,
      {{reservation_table, "reservations", since_release{17}, placed::by_key, in_backups::no,
        compared::yes, keeps_bucket::no, pages_of::nothing, not_weighed, not_in_quota}},
      apply_to_pages,
      answer_about_pages};
  spec.outlives_buckets = true;
  return spec;
}

}  // namespace dunlin::classes
