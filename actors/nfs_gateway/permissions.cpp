#include "actors/nfs_gateway/permissions.hpp"

#include "actors/nfs_gateway/owners.hpp"
#include "actors/nfs_gateway/tenancy.hpp"
#include "runtime/files/acl.hpp"

#include <charconv>

namespace dunlin::nfs {

namespace {

using unix_users::kind;

/// The position is the number in Ace::Who.
constexpr std::string_view special_names[]{
    "",         "",           "OWNER@",         "GROUP@",       "EVERYONE@",
    "NETWORK@", "ANONYMOUS@", "AUTHENTICATED@", "INTERACTIVE@", "DIALUP@",
    "BATCH@",   "SERVICE@"};

std::optional<std::uint32_t> id_in(std::string_view owner) {
  require(!owner.empty(), ERR_INVAL);
  std::uint32_t id = 0;
  const auto [end, error] = std::from_chars(owner.begin(), owner.end(), id);
  return error == std::errc{} && end == owner.end() ? std::optional(id) : std::nullopt;
}

bool has_id(const Ace& one) { return one.who() == Ace::USER || one.who() == Ace::NAMED_GROUP; }
kind kind_of(const Ace& one) { return one.who() == Ace::USER ? kind::user : kind::group; }

Ace stored_entry(const wire_ace& given) {
  // This flag belongs to the attribute `dacl`, which the server lacks.
  constexpr std::uint32_t was_inherited = 0x80;
  require(given.type <= wire_ace::deny, ERR_ATTRNOTSUPP);
  require((given.flags & ~(acl::inheritance | wire_ace::names_group | was_inherited)) == 0,
          ERR_ATTRNOTSUPP);
  require((given.mask & ~acl::all_rights) == 0, ERR_INVAL);
  Ace made;
  made.set_denies(given.type == wire_ace::deny);
  made.set_flags(given.flags & acl::inheritance);
  made.set_mask(given.mask);
  const auto id = id_in(given.who);
  if (const auto* special = std::ranges::find(special_names, given.who);
      special != std::end(special_names)) {
    made.set_who(static_cast<Ace::Who>(special - std::begin(special_names)));
    return made;
  }
  made.set_who((given.flags & wire_ace::names_group) != 0 ? Ace::NAMED_GROUP : Ace::USER);
  id ? made.set_id(*id) : made.set_name(given.who);
  return made;
}

Attributes& attributes_to_send(Command& command) {
  if (command.has_create()) return *command.mutable_create()->mutable_attributes();
  return command.has_open() ? *command.mutable_open()->mutable_create() : *command.mutable_set();
}

/// AUTH_SYS names users by their ids, so its clients expect those as owners too.
bool shows_owner_names(const compound& c) { return c.credential.proven() && has_names(c); }

void add_questions(const compound& c, const bitmap& wanted, const Inode& file,
                   std::set<unix_users::question>& all) {
  if (wanted[attr::owner] && shows_owner_names(c)) all.insert({kind::user, file.uid()});
  if (wanted[attr::owner_group] && shows_owner_names(c)) all.insert({kind::group, file.gid()});
  for (const auto& one : file.acl().entries())
    if (wanted[attr::acl] && has_id(one)) all.insert({kind_of(one), one.id()});
}

}  // namespace

void read_owner(rpc::reader& in, Attributes& into) {
  const auto owner = in.opaque();
  const auto id = id_in(owner);
  id ? into.set_uid(*id) : into.set_owner_name(std::string(owner));
}

void read_group(rpc::reader& in, Attributes& into) {
  const auto group = in.opaque();
  const auto id = id_in(group);
  id ? into.set_gid(*id) : into.set_group_name(std::string(group));
}

void read_acl(rpc::reader& in, Acl& into) {
  for (auto left = in.u32(); left > 0; --left) {
    require(into.entries_size() < acl_entries_max, ERR_NOSPC);
    *into.add_entries() = stored_entry(read_ace(in));
  }
}

bool needs_preparation(const Command& command) {
  const auto& given = attributes_in(command);
  return given.has_acl() || !given.owner_name().empty() || !given.group_name().empty();
}

task<void> prepare_permissions(compound& c, Command& command) {
  auto& given = attributes_to_send(command);
  if (!given.owner_name().empty()) {
    const auto uid = co_await id_of_name(c, kind::user, given.owner_name());
    given.set_uid(uid);
    given.clear_owner_name();
  }
  if (!given.group_name().empty()) {
    const auto gid = co_await id_of_name(c, kind::group, given.group_name());
    given.set_gid(gid);
    given.clear_group_name();
  }
  for (int index = 0; index < given.acl().entries_size(); ++index) {
    auto& one = *given.mutable_acl()->mutable_entries(index);
    if (one.name().empty()) continue;
    const auto id = co_await id_of_name(c, kind_of(one), one.name());
    one.set_id(id);
    one.clear_name();
  }
  if (c.turn && std::ranges::any_of(given.acl().entries(), has_id)) co_await require_space(c);
}

bool shows_names(const compound& c, const bitmap& wanted) {
  if (wanted[attr::acl]) return has_names(c);
  return (wanted[attr::owner] || wanted[attr::owner_group]) && shows_owner_names(c);
}

task<void> learn_names(compound& c, const bitmap& wanted, const Inode& file) {
  std::set<unix_users::question> all;
  add_questions(c, wanted, file, all);
  return learn_ids(c, std::move(all));
}

task<void> learn_names(compound& c, const bitmap& wanted, const Reply& listing) {
  std::set<unix_users::question> all;
  for (const auto& one : listing.entries())
    add_questions(c, wanted, one.inode(), all);
  return learn_ids(c, std::move(all));
}

void write_owner(rpc::writer& out, const compound& c, const Inode& file) {
  out.opaque(c.credential.proven() ? owner_text(c, kind::user, file.uid())
                                   : std::to_string(file.uid()));
}

void write_group(rpc::writer& out, const compound& c, const Inode& file) {
  out.opaque(c.credential.proven() ? owner_text(c, kind::group, file.gid())
                                   : std::to_string(file.gid()));
}

void write_acl(rpc::writer& out, const compound& c, const Inode& file) {
  std::vector<wire_ace> all;
  for (const auto& one : acl::entries_of(file)) {
    const auto position = static_cast<std::size_t>(one.who()) % std::size(special_names);
    all.push_back({one.denies() ? wire_ace::deny : wire_ace::allow,
                   one.flags() | (one.who() == Ace::NAMED_GROUP ? wire_ace::names_group : 0),
                   one.mask(),
                   has_id(one) ? owner_text(c, kind_of(one), one.id())
                               : std::string(special_names[position])});
  }
  write_aces(out, all);
}

bitmap hidden_attributes(const compound& c, const volume* in, const Inode& file) {
  static const auto of_stat =
      bitmap_of({attr::change, attr::size, attr::filehandle, attr::mode, attr::numlinks,
                 attr::owner, attr::owner_group, attr::rawdev, attr::space_used, attr::time_access,
                 attr::time_create, attr::time_metadata, attr::time_modify});
  if (in && in->settings.handle_key().empty()) return bitmap_of({attr::filehandle, attr::acl});
  if (!file.has_acl()) return {};
  // The listing of the exports has not checked their flavors.
  if (c.current && !c.current->in) return bitmap_of({attr::acl});
  const auto rights = acl::judge(caller_in(c, in), file);
  return bitmap(rights.denies(acl::read_attributes) ? of_stat : bitmap())
      .set(attr::acl, rights.denies(acl::read_acl));
}

}  // namespace dunlin::nfs
