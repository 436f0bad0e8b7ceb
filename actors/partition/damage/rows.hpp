/// The module's rows in the root partition. Internal to the folder.
#pragma once

#include "actors/partition/damage/module.hpp"

namespace dunlin::damage {

template <class Record>
std::optional<Record> read_row(const machine::module_reader& rows, const std::string& suffix) {
  const auto record = rows.get(damage_table, suffix);
  if (!record) return std::nullopt;
  return machine::context::parse<Record>(record->payload());
}

/// Returns false if the value is too large.
inline bool write_row(machine::module_writer& rows, const std::string& suffix,
                      const google::protobuf::Message& value) {
  v1::ModuleRecord record;
  record.set_payload(value.SerializeAsString());
  return rows.put(damage_table, suffix, record) == machine::status::OK;
}

// losses.cpp
std::optional<Loss> find_loss(const machine::module_reader& rows, const Target& of);
void list_losses(const machine::module_reader& rows, const ListQuery::Page& page, ListReply& reply);
/// Returns false if the list has no room for it.
bool add_loss(machine::module_writer& rows, Loss found, Counts& counts);
void clear_loss(machine::module_writer& rows, const Target& of, Counts& counts);
/// Accepts one page of the list. The reply says where the next one begins.
void accept_losses(machine::module_writer& rows, const ListCommand::Accept& wish, Counts& counts,
                   ListReply& reply);

// scrubs.cpp
std::optional<Scrub> find_scrub(const machine::module_reader& rows, const std::string& bucket);
std::vector<Scrub> list_scrubs(const machine::module_reader& rows);
machine::status::Status start_scrub(machine::module_writer& rows, const Scrub& wish);
machine::status::Status save_scrub(machine::module_writer& rows, const Scrub& saved,
                                   Counts& counts);
/// Keeps the running scrub of the cluster from declaring the list complete.
void note_left_out(machine::module_writer& rows);

}  // namespace dunlin::damage
