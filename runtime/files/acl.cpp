#include "runtime/files/acl.hpp"

#include "runtime/files/rules.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <map>

namespace dunlin::files::acl {

namespace {

constexpr std::uint32_t writing = write_data | append_data;
constexpr std::uint32_t rights_of_modes = read_data | writing | execute;
/// A mode gives these to everybody.
constexpr std::uint32_t common_rights = read_attributes | read_acl | synchronize;
/// No entry takes these from the owner, who could otherwise never repair an ACL.
constexpr std::uint32_t owner_rights = common_rights | write_attributes | write_acl;

std::uint32_t rights_in(std::uint32_t bits) {
  return ((bits & may_read) != 0 ? read_data : 0U) | ((bits & may_write) != 0 ? writing : 0U) |
         ((bits & may_execute) != 0 ? execute : 0U);
}

Ace new_entry(Ace::Who who, std::uint32_t mask, bool denies = false) {
  Ace made;
  made.set_who(who);
  made.set_mask(mask);
  made.set_denies(denies);
  return made;
}

bool is_effective(const Ace& one) { return (one.flags() & inherit_only) == 0; }
bool is_inheritable(const Ace& one) {
  return (one.flags() & (file_inherit | directory_inherit)) != 0;
}
bool is_in_mode(const Ace& one) { return one.who() >= Ace::OWNER && one.who() <= Ace::EVERYONE; }

bool is_about(const Ace& one, const Caller& who, const Inode& file) {
  switch (one.who()) {
    case Ace::USER: return who.uid() == one.id();
    case Ace::NAMED_GROUP: return is_in_group(who, one.id());
    case Ace::OWNER: return who.uid() == file.uid();
    case Ace::GROUP: return is_in_group(who, file.gid());
    case Ace::ANONYMOUS: return who.uid() == anonymous_id;
    case Ace::AUTHENTICATED: return who.uid() != anonymous_id;
    default: return one.who() == Ace::EVERYONE || one.who() == Ace::NETWORK;
  }
}

/// The first entry that mentions a right decides on it.
template <class Entries, class Applies>
verdict evaluate(const Entries& all, const Applies& applies) {
  verdict found;
  for (const auto& one : all) {
    if (!is_effective(one) || !applies(one)) continue;
    if (one.denies())
      found.denied |= one.mask() & ~found.allowed;
    else
      found.allowed |=
          one.mask() & (planted<"later_entry_overrides_denial">() ? ~0U : ~found.denied);
  }
  return found;
}

/// Section 6.3.2.
std::uint32_t mode_from(const Acl& given) {
  std::uint32_t mode = 0;
  for (const auto who : {Ace::OWNER, Ace::GROUP, Ace::EVERYONE}) {
    const auto its = evaluate(given.entries(), [who](const Ace& one) {
      return one.who() == who || one.who() == Ace::EVERYONE;
    });
    mode <<= 3U;
    for (const auto bit : {may_read, may_write, may_execute})
      if (its.allows(rights_in(bit))) mode |= bit;
  }
  return mode;
}

void set_permission_bits(Inode& file, std::uint32_t bits) {
  file.set_mode((file.mode() & ~0777U) | bits);
}

/// Returns the three bits of a mode that entries for named users and groups allow at most.
std::uint32_t named_bits(const Acl& stored) {
  std::uint32_t allowed = 0, barred = 0, bits = 0;
  for (const auto& one : stored.entries()) {
    if (!is_effective(one)) continue;
    if (one.denies() && one.who() == Ace::EVERYONE) barred |= one.mask();
    if (!one.denies() && !is_in_mode(one)) allowed |= one.mask() & ~barred;
  }
  for (const auto bit : {may_read, may_write, may_execute})
    if ((allowed & rights_in(bit)) != 0) bits |= bit;
  return bits;
}

/// A group bit that named entries account for only limits those. The file's own group gets it too
/// if it is among `kept`, or if an entry or the bits for all others give it to that group.
void apply_shown_mode(Inode& file, std::uint32_t mode, std::uint32_t kept) {
  const auto of_group = kept | mode_from(file.acl()) >> 3U | mode;
  file.set_mode(mode);
  follow_mode(file);
  file.set_mode(mode & ~((named_bits(file.acl()) & ~of_group) << 3U));
}

/// Builds the ACL that a mode makes of stored entries (section 6.4.1.1). The owner's entries come
/// first, so that the mode alone decides for the owner. Those of the group and everyone come last.
class masked_acl {
public:
  masked_acl(std::uint32_t mode, const Acl& stored)
      : owner_(rights_in(mode >> 6U)),
        group_(rights_in(mode >> 3U)),
        other_(rights_in(mode)),
        limit_(rights_in(stored.limit())),
        named_(limit_) {
    for (const auto& one : stored.entries())
      if (is_effective(one) && one.denies()) denied_[{one.who(), one.id()}] |= one.mask();
    add(new_entry(Ace::OWNER, owner_ | owner_rights));
    add(new_entry(Ace::OWNER, (group_ | other_ | limit_) & ~owner_, true));
    for (const auto& one : stored.entries())
      is_effective(one) ? add_masked(one) : entries.push_back(one);
    add(new_entry(Ace::GROUP, group_ | common_rights));
    add(new_entry(Ace::GROUP, other_ & ~group_ & ~denied_to_group_, true));
    add(new_entry(Ace::EVERYONE, other_ | common_rights));
  }

  std::vector<Ace> entries;

private:
  void add(Ace one) {
    if (one.mask() != 0) entries.push_back(std::move(one));
  }

  /// Whoever may not write must not be able to change the mode back, or to take the file.
  static std::uint32_t limited_control(std::uint32_t mask, std::uint32_t class_rights) {
    constexpr std::uint32_t control =
        delete_child | delete_self | write_attributes | write_acl | write_owner;
    return (class_rights & writing) != 0 ? mask : mask & ~control;
  }

  /// Returns what an entry of the mode's three classes still says besides the mode.
  std::uint32_t remainder(const Ace& one) const {
    const auto is_owner = one.who() == Ace::OWNER, is_group = one.who() == Ace::GROUP;
    const auto mask = one.mask() & ~(is_owner ? owner_rights : common_rights);
    if (one.denies()) return mask & ~(is_group ? group_ : rights_of_modes);
    return limited_control(mask & ~rights_of_modes,
                           is_owner ? owner_ : (is_group ? group_ : other_));
  }

  void add_masked(const Ace& one) {
    auto now = one;
    if (is_in_mode(one))
      now.set_mask(remainder(one));
    else if (!one.denies())
      now.set_mask(limited_control(one.mask() & (named_ | ~rights_of_modes), limit_));
    if (one.denies() && one.who() == Ace::GROUP) denied_to_group_ |= now.mask();
    // This denial disappears, but it still keeps its rights from the entries after it.
    if (one.denies() && one.who() == Ace::EVERYONE) named_ &= ~one.mask();
    if (now.mask() != one.mask() && is_inheritable(one)) {
      entries.emplace_back(one).set_flags(one.flags() | inherit_only);
      now.clear_flags();
    }
    if (is_in_mode(one)) return is_inheritable(now) ? entries.push_back(now) : add(now);
    entries.push_back(now);
    if (one.denies()) return;
    // Only the last entry can allow these rights, so one denial is enough, wherever it stands.
    auto& denied = denied_[{one.who(), one.id()}];
    now.clear_flags();
    now.set_denies(true);
    now.set_mask(other_ & ~limit_ & ~denied);
    denied |= now.mask();
    add(now);
  }

  std::uint32_t owner_, group_, other_, limit_, named_, denied_to_group_ = 0;
  std::map<std::pair<Ace::Who, std::uint32_t>, std::uint32_t> denied_;
};

bool is_same_entry(const Ace& a, const Ace& b) {
  return a.denies() == b.denies() && a.flags() == b.flags() && a.mask() == b.mask() &&
         a.who() == b.who() && a.id() == b.id();
}

/// Section 6.4.3.1. Returns whether there is an entry to inherit.
bool take_inheritable(const Inode& directory, Inode& file) {
  if (!directory.has_acl() || file.type() == SYMLINK) return false;
  Acl inherited;
  for (const auto& one : directory.acl().entries()) {
    const auto is_directory = file.type() == DIRECTORY;
    const auto applies = (one.flags() & (is_directory ? directory_inherit : file_inherit)) != 0;
    const auto passed = is_directory && (one.flags() & no_propagate) == 0
                            ? one.flags() & (file_inherit | directory_inherit)
                            : 0U;
    if (applies || passed != 0)
      (*inherited.add_entries() = one).set_flags(applies ? passed : passed | inherit_only);
  }
  if (!inherited.entries().empty()) put_acl(file, &inherited);
  return !inherited.entries().empty();
}

}  // namespace

verdict judge(const Caller& who, const Inode& file) {
  if (who.uid() == 0) {
    const auto may_run = file.type() == DIRECTORY || (file.mode() & 0111U) != 0;
    return {may_run ? all_rights : all_rights & ~execute};
  }
  const auto is_owner = who.uid() == file.uid();
  const auto applies = [&](const Ace& one) { return is_about(one, who, file); };
  verdict found;
  if (!file.has_acl())
    found.allowed = rights_in(file.mode() >> (is_owner                       ? 6U
                                              : is_in_group(who, file.gid()) ? 3U
                                                                             : 0U));
  else if (file.acl().has_limit())
    found = evaluate(entries_of(file), applies);
  else
    found = evaluate(file.acl().entries(), applies);
  return is_owner ? verdict{found.allowed | owner_rights, found.denied & ~owner_rights} : found;
}

/// An open for writing allows appending too, so a denial of either right refuses it.
std::uint32_t mode_bits(const verdict& rights, Type type) {
  const auto writes =
      rights.allows(write_data) && (type == DIRECTORY || !rights.denies(append_data));
  return (rights.allows(read_data) ? may_read : 0) | (writes ? may_write : 0) |
         (rights.allows(execute) ? may_execute : 0);
}

bool may_read_xattrs(const verdict& rights) {
  return rights.allows(read_data) && !rights.denies(read_named);
}

bool may_write_xattrs(const verdict& rights, Type type) {
  return (mode_bits(rights, type) & may_write) != 0 && !rights.denies(write_named);
}

removal judge_removal(const verdict& directory, const verdict& file) {
  if (directory.allows(delete_child) || file.allows(delete_self)) return removal::allowed;
  if (directory.denies(delete_child) || file.denies(delete_self)) return removal::refused;
  return directory.allows(add_file) ? removal::unless_sticky : removal::refused;
}

std::vector<Ace> entries_of(const Inode& file) {
  const auto& stored = file.acl();
  if (file.has_acl() && !stored.has_limit())
    return {stored.entries().begin(), stored.entries().end()};
  return masked_acl(file.mode(), stored).entries;
}

void assign(Inode& file, const Acl& wanted) {
  require(file.type() != SYMLINK, ERR_ATTRNOTSUPP);
  require(wanted.entries_size() <= acl_entries_max, ERR_NOSPC);
  for (const auto& one : wanted.entries()) {
    require(is_effective(one) || is_inheritable(one), ERR_ATTRNOTSUPP);
    require(file.type() == DIRECTORY || !is_inheritable(one), ERR_ATTRNOTSUPP);
  }
  if (wanted.has_limit()) return put_acl(file, wanted.entries().empty() ? nullptr : &wanted);
  set_permission_bits(file, mode_from(wanted));
  const auto plain = masked_acl(file.mode(), Acl::default_instance()).entries;
  put_acl(file, std::ranges::equal(wanted.entries(), plain, is_same_entry) ? nullptr : &wanted);
}

std::uint32_t shown_mode(const Inode& file) {
  const auto& stored = file.acl();
  const auto added = (named_bits(stored) & (stored.has_limit() ? stored.limit() : 7U)) << 3U;
  // A write would leave the set-group-id bit of such a file, so it must not become a program.
  const auto runs_anew = file.type() != DIRECTORY && (added & ~file.mode() & 0010U) != 0;
  return (file.mode() | added) & ~(runs_anew ? 02000U : 0U);
}

void change_mode(Inode& file, std::uint32_t mode) {
  const auto before = file.mode();
  if (((shown_mode(file) ^ mode) & 0777U) == 0)
    file.set_mode((mode & ~0777U) | (before & 0777U));
  else
    apply_shown_mode(file, mode, before >> 3U & ~before);
}

void follow_mode(Inode& file) {
  if (file.acl().entries().empty()) return file.clear_acl();
  file.mutable_acl()->set_limit(file.mode() >> 3U & 7U);
}

void inherit(const Inode& directory, Inode& file) {
  if (take_inheritable(directory, file)) set_permission_bits(file, mode_from(file.acl()));
}

void inherit_under_mode(const Inode& directory, Inode& file, bool is_shown) {
  if (!take_inheritable(directory, file)) return;
  is_shown ? apply_shown_mode(file, file.mode(), 0) : follow_mode(file);
}

void inherit_without_umask(const Inode& directory, Inode& file, std::uint32_t unmasked) {
  if (!take_inheritable(directory, file)) return;
  // A directory that only passes entries on to its files keeps the mode that the umask has left.
  if (std::ranges::none_of(file.acl().entries(), is_effective)) return follow_mode(file);
  set_permission_bits(file, (mode_from(file.acl()) | 0700U) & unmasked);
  file.mutable_acl()->set_limit(unmasked >> 3U & 7U);
}

}  // namespace dunlin::files::acl
