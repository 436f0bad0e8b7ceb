// What a replica must know to apply an entry, and how a partition agrees to take more.
#include "actors/partition/machine/bucket_sums.hpp"
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/modules.hpp"
#include "actors/partition/machine/partition_machine.hpp"
#include "runtime/observe/planted.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

namespace dunlin {

// 0: the first; 1: time that can be set right, comparison of replicas; 2: versions, locks, tags,
// checksums and encryption of objects, settings of buckets, groups and roles; 3: quotas;
// 4: small bodies, leases; 5: regions; 6: members and ranges that change; 7: backups; 8: buckets
// in pieces; 9: history, loads; 10: cluster facts, bound pages, versions restored below newer
// ones; 11: ACLs, websites, five more checksums, modules; 12: file buckets; 13: files across
// partitions; 14: storage classes; 15: events; 16: replication; 17: tenants, pools; 18: the list
// of lost objects; 19: signed handles, ordered replicas; 20: key services, sealed secrets, sums;
// 21: snapshots, delegations, ACLs of files; 22: packed patches, indexed locks, delayed closes.
constinit const std::uint32_t newest_release = 22;

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

static bool holds_messages(const FieldDescriptor* field) {
  return field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
}

// Each command of each replica comes by here: of thirty fields of a oneof only the one that is set
// is looked at.
std::string unknown_in(const Message& message) {
  const auto& values = *message.GetReflection();
  const auto& type = *message.GetDescriptor();
  if (!values.GetUnknownFields(message).empty()) return type.name();
  static const auto* const module_call = v1::ModuleCall::descriptor();
  if (&type == module_call)
    return machine::unknown_in_call(static_cast<const v1::ModuleCall&>(message));
  for (int i = 0; i < type.real_oneof_decl_count(); ++i) {
    const auto* field = values.GetOneofFieldDescriptor(message, type.oneof_decl(i));
    if (field == nullptr || !holds_messages(field)) continue;
    if (auto found = unknown_in(values.GetMessage(message, field)); !found.empty()) return found;
  }
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    if (!holds_messages(field) || field->real_containing_oneof() != nullptr) continue;
    if (!field->is_repeated()) {
      if (!values.HasField(message, field)) continue;
      if (auto found = unknown_in(values.GetMessage(message, field)); !found.empty()) return found;
      continue;
    }
    for (int item = 0; item < values.FieldSize(message, field); ++item)
      if (auto found = unknown_in(values.GetRepeatedMessage(message, field, item)); !found.empty())
        return found;
  }
  return {};
}

namespace machine {

static std::string release_name(std::uint32_t number) {
  return "release " + std::to_string(number);
}

bool knows_all(const context& at, std::uint64_t index, const v1::CommandBatch& batch) {
  std::string needs;
  if (batch.release() > at.knows)
    needs = release_name(batch.release());
  else if (const auto stranger = unknown_in(batch); !stranger.empty())
    needs = "a later release (its " + stranger + " has a field that is not known here)";
  if (needs.empty()) return true;
  if (planted(bug::unknown_command_skipped)) return false;
  throw store_error(ec::unsupported,
                    "entry " + std::to_string(index) + " needs " + needs + ", this node has " +
                        release_name(at.knows) +
                        ": nothing of it was applied; install the release that the other nodes "
                        "run, then start this node again");
}

v1::CommandReply apply(context& at, const v1::RaiseRelease& command) {
  if (command.release() > at.state.release()) {
    // Leases that were given go on from where they are.
    at.state.set_elapsed_ms(at.elapsed_ms());
    const auto had_sums = at.state.release() >= sizes::release;
    at.state.set_release(command.release());
    if (!had_sums && command.release() >= sizes::release) at.sums->begin_count();
  }
  return reply(status::OK, at.state.tick());
}

}  // namespace machine

}  // namespace dunlin
