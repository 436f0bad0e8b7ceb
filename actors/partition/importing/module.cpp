#include "actors/partition/importing/module.hpp"

#include "actors/partition/machine/module_settings.hpp"
#include "messages/importing/protocol.hpp"

namespace dunlin::importing {

static machine::status::Status set_origin(machine::module_writer& rows, const SetOrigin& command,
                                          Nothing& /*reply*/) {
  // An empty setting would be removed, and clients would lose the ids of their versions.
  if (command.origin().source().empty()) return machine::status::INVALID;
  return machine::set_bucket_setting(rows.partition(), command.bucket(), command.bucket_id(),
                                     origin_setting.with(command.origin()));
}

static machine::status::Status refuse_query(const machine::module_reader& /*rows*/,
                                            const Nothing& /*query*/, Nothing& /*reply*/) {
  return machine::status::INVALID;
}

machine::module_spec origin_commands() { return {protocol, {}, set_origin, refuse_query}; }

}  // namespace dunlin::importing
