#include "actors/nfs_gateway/auditing.hpp"

#include <fmt/format.h>

namespace dunlin::nfs {
namespace {

void add_permissions(audit::record& to, const Attributes& given) {
  if (given.has_mode()) to.details.emplace_back("mode", fmt::format("{:04o}", given.mode()));
  if (given.has_uid()) to.details.emplace_back("uid", std::to_string(given.uid()));
  if (given.has_gid()) to.details.emplace_back("gid", std::to_string(given.gid()));
  if (given.has_acl())
    to.details.emplace_back("acl_entries", std::to_string(given.acl().entries_size()));
}

bool creates(const Command::Open& wish) { return wish.has_create() || !wish.verifier().empty(); }

std::optional<audit::category> category_of(const Command& command) {
  constexpr std::uint32_t write_access = 2;
  const auto& set = command.set();
  if (command.has_remove()) return audit::category::deletion;
  if (command.has_create() || command.has_link() || command.has_rename() ||
      creates(command.open()) || set.has_mode() || set.has_uid() || set.has_gid() || set.has_acl())
    return audit::category::change;
  // No OPEN has recorded a writer that has no state.
  const auto writes = command.has_write_at() || command.has_clone() || command.has_deallocate() ||
                      command.has_allocate();
  if (set.has_size() || (command.open().access() & write_access) != 0 ||
      (writes && command.state().number() == 0))
    return audit::category::write;
  return command.has_open() ? std::optional(audit::category::read) : std::nullopt;
}

void describe_command(const Command& command, audit::record& to) {
  if (command.has_create()) {
    to.key = command.create().name();
    to.details.emplace_back("type", Type_Name(command.create().type()));
    to.details.emplace_back("target", command.create().target());
    add_permissions(to, command.create().attributes());
  } else if (command.has_open()) {
    to.key = command.open().name();
    add_permissions(to, command.open().create());
  } else if (command.has_link()) {
    to.key = command.link().name();
    to.details.emplace_back("inode", std::to_string(command.link().file()));
  } else if (command.has_rename()) {
    to.key = command.rename().name();
    to.details.emplace_back("to_directory", std::to_string(command.rename().to_directory()));
    to.details.emplace_back("to_name", command.rename().to_name());
  } else if (command.has_remove()) {
    to.key = command.remove();
  } else {
    add_permissions(to, command.set());
    if (command.set().has_size())
      to.details.emplace_back("size", std::to_string(command.set().size()));
  }
}

void name_file(audit::record& to, const file_ref& about) {
  if (!about.in) return;
  to.bucket = about.in->name;
  to.bucket_account = about.in->account;
  if (about.in->live) to.details.emplace_back("snapshot", std::to_string(about.in->snapshot.id));
  to.details.emplace_back(to.key.empty() ? "inode" : "directory", std::to_string(about.number));
}

}  // namespace

void note_for_audit(compound& c, const file_ref& about, const Command& command) {
  const auto kind = c.node.options.audit_sink ? category_of(command) : std::nullopt;
  if (!kind) return;
  c.audited = std::make_unique<audit::record>();
  c.audited->kind = *kind;
  describe_command(command, *c.audited);
  name_file(*c.audited, about);
}

void note_read_for_audit(compound& c, const file_ref& about) {
  if (!c.node.options.audit_sink) return;
  c.audited = std::make_unique<audit::record>();
  c.audited->kind = audit::category::read;
  name_file(*c.audited, about);
}

void audit_operation(compound& c, const char* name, std::optional<Error> outcome) {
  const auto code = outcome.value_or(OK);
  const auto is_denied = code == ERR_ACCESS || code == ERR_PERM || code == ERR_ROFS;
  const auto& sink = c.node.options.audit_sink;
  if (!sink || (!c.audited && !is_denied)) return;
  const auto noted = std::move(c.audited);
  if (!is_denied && !sink->wants(noted->kind)) return;
  auto one = noted ? std::move(*noted) : audit::record();
  if (!noted && c.current) name_file(one, *c.current);
  // CREATE and OPEN have made their file the current one.
  if (const std::string_view called = name;
      outcome == OK && !one.key.empty() && (called == "CREATE" || called == "OPEN"))
    one.details.emplace_back("inode", std::to_string(c.file().number));
  if (is_denied) one.kind = audit::category::denial;
  one.service = "nfs";
  one.operation = name;
  one.request_id = fmt::format("{:08X}.{}", c.summary.xid, c.position);
  one.caller =
      c.principal.empty() ? fmt::format("uid:{}", c.credential.uid()) : "kerberos:" + c.principal;
  one.account = c.account();
  one.source = c.request.peer;
  one.status = outcome.value_or(ERR_DELAY);
  if (outcome != OK) one.error = outcome ? Error_Name(*outcome) : "NoAnswer";
  sink->add(one);
}

}  // namespace dunlin::nfs
