// The part that runs in every replica.
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/module_settings.hpp"
#include "tests/modules/guestbook/guestbook.hpp"

namespace dunlin::guestbook {

using machine::status;

static status::Status find(const machine::module_reader& rows, const Find& query, Found& reply) {
  const auto record = rows.get(entries, keys::number(query.entry()));
  if (!record) return status::NO_SUCH_KEY;
  *reply.mutable_text() = record->pages();
  return status::OK;
}

static status::Status set_limits(machine::context& at, const SetLimits& command) {
  const auto setting = limits.with(command.limits());
  if (command.bucket().empty()) return machine::set_cluster_setting(at, setting);
  return machine::set_bucket_setting(at, command.bucket(), command.bucket_id(), setting);
}

static status::Status change(machine::module_writer& rows, const Change& command, Found& reply) {
  if (command.has_set_limits()) return set_limits(rows.partition(), command.set_limits());
  const auto suffix = keys::number(command.entry());
  if (const auto old = rows.get(entries, suffix)) *reply.mutable_text() = old->pages();
  if (!command.has_text()) {
    rows.erase(entries, suffix);
    return status::OK;
  }
  v1::ModuleRecord record;
  *record.mutable_pages() = command.text();
  return rows.put(entries, suffix, record);
}

machine::module_spec commands() {
  using namespace machine;
  const table_spec spec{entries,           "guestbook_entries", since_release{protocol.release},
                        placed::by_key,    in_backups::yes,     compared::yes,
                        keeps_bucket::yes, pages_of::row,       weighed_by_size,
                        pages_in_quota};
  return {protocol, {spec}, change, find};
}

}  // namespace dunlin::guestbook
