/// ACCESS CONTROL LISTS: what they allow, how they follow the mode, and how new files inherit them
/// (RFC 8881 section 6, docs/decisions/0087). Pure.
#pragma once

#include "messages/files/protocol.hpp"

#include <vector>

namespace dunlin::files::acl {

// clang-format off
enum right : std::uint32_t {
  read_data = 0x1, write_data = 0x2, append_data = 0x4, read_named = 0x8, write_named = 0x10,
  execute = 0x20, delete_child = 0x40, read_attributes = 0x80, write_attributes = 0x100,
  delete_self = 0x1'0000, read_acl = 0x2'0000, write_acl = 0x4'0000, write_owner = 0x8'0000,
  synchronize = 0x10'0000, add_file = write_data, add_directory = append_data, all_rights = 0x1F'07FF,
};
enum flag : std::uint32_t {
  file_inherit = 0x1, directory_inherit = 0x2, no_propagate = 0x4, inherit_only = 0x8, inheritance = 0xF,
};
// clang-format on

/// A right may be neither allowed nor denied, if no entry mentions it.
struct verdict {
  bool allows(std::uint32_t rights) const { return (allowed & rights) == rights; }
  bool denies(std::uint32_t any_of) const { return (denied & any_of) != 0; }

  std::uint32_t allowed = 0, denied = 0;
};

/// A file without an ACL denies nothing, and allows what its mode does.
verdict judge(const Caller& who, const Inode& file);

/// Returns the three bits of a mode that the verdict on such a file amounts to.
std::uint32_t mode_bits(const verdict& rights, Type type);

/// Extended attributes go by the rights to the data, unless an entry denies the named attributes.
bool may_read_xattrs(const verdict& rights);
bool may_write_xattrs(const verdict& rights, Type type);

enum class removal : std::uint8_t { refused, unless_sticky, allowed };
/// Decides on a name by the verdicts on its directory and on its file (section 6.2.1.3.2).
removal judge_removal(const verdict& directory, const verdict& file);

/// Returns the ACL as clients see it and as judge() obeys it. Every file has one.
std::vector<Ace> entries_of(const Inode& file);

/// Sets the ACL, and derives the mode from it unless it has a limit. An ACL that says no more than
/// the mode is not stored. Throws a refusal for flags that the file's type cannot have.
void assign(Inode& file, const Acl& wanted);

/// Returns the mode that clients see. Its group bits also have what entries for named users and
/// groups allow, so that a program can copy it without shutting those out.
std::uint32_t shown_mode(const Inode& file);
/// Sets the mode that clients see. If its permission bits are as before, no rights change.
void change_mode(Inode& file, std::uint32_t mode);
/// Must follow any other change of the mode.
void follow_mode(Inode& file);

/// These three give a new file the inheritable entries of its directory. If there are none, they
/// change nothing. The first derives the mode from the entries, and the second keeps it.
void inherit(const Inode& directory, Inode& file);
/// `is_shown`: the file's mode is meant as shown_mode() has it.
void inherit_under_mode(const Inode& directory, Inode& file, bool is_shown);
/// The owner gets the bits of `unmasked`. All others get what both the entries and those bits give.
void inherit_without_umask(const Inode& directory, Inode& file, std::uint32_t unmasked);

}  // namespace dunlin::files::acl
