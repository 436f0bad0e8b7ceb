/// FILE OPERATIONS: the commands and queries of files.proto. Each fails by throwing.
#pragma once

#include "actors/partition/files/contents.hpp"
#include "actors/partition/files/quotas.hpp"
#include "actors/partition/files/states.hpp"
#include "actors/partition/files/tree.hpp"

namespace dunlin::files {

inline constexpr std::uint32_t set_uid = 04000, set_gid = 02000, sticky = 01000;

// module.cpp
void run_command(transaction& tx, const Command& command, Reply& reply);
void run_query(const view& in, const Query& query, Reply& reply);

// attributes.cpp
/// Changes the inode by the rules of POSIX. The caller checks the permission for a new size.
void change_attributes(transaction& tx, const Caller& who, Inode& file, const Attributes& wish);
void set_attributes(transaction& tx, const Command& command, Reply& reply);
void write_file(transaction& tx, const Command& command, Reply& reply);
void allocate(transaction& tx, const Command& command, Reply& reply);
void deallocate(transaction& tx, const Command& command, Reply& reply);
void clone_file(transaction& tx, const Command& command, Reply& reply);

// restoring.cpp
/// Is never 0, and equal for files that a rewind need not tell apart.
std::uint64_t fingerprint_of(const view& in, const Inode& file);
void describe_path(const view& in, const std::string& key, Reply& reply);
void restore_path(transaction& tx, const Command& command, Reply& reply);

// xattrs.cpp
Xattrs xattrs_of(const view& in, const Inode& file);
/// The caller stores the inode.
void store_xattrs(transaction& tx, Inode& file, const Xattrs& stored);
void set_xattr(transaction& tx, const Command& command, Reply& reply);
void count_xattrs(transaction& tx, std::uint64_t inode);
void get_xattrs(const view& in, const Query& query, Reply& reply);

// survey.cpp
void survey(const view& in, const Query& query, Reply& reply);

// names.cpp
void note_change(const view& in, const Inode& before, Reply::Change& change);
/// Returns a directory in which the caller has these permissions, after checking the name.
Inode directory_for(const view& in, const Caller& who, std::uint64_t number, std::string_view name,
                    std::uint32_t wanted);
void create_file(transaction& tx, const Command& command, const Command::Create& wish,
                 Reply& reply);
void link_file(transaction& tx, const Command& command, Reply& reply);
void remove_name(transaction& tx, const Command& command, Reply& reply);
void rename_file(transaction& tx, const Command& command, Reply& reply);
void look_up(const view& in, const Query& query, Reply& reply);
void find_parent(const view& in, const Query& query, Reply& reply);
void list_directory(const view& in, const Query& query, Reply& reply);
void read_link(const view& in, const Query& query, Reply& reply);

// opens.cpp
void open_file(transaction& tx, const Command& command, Reply& reply);
void downgrade(transaction& tx, const Command& command, Reply& reply);
void close_file(transaction& tx, const Command& command);

// locks.cpp
void lock_range(transaction& tx, const Command& command, Reply& reply);
void unlock_range(transaction& tx, const Command& command, Reply& reply);
void free_state(transaction& tx, const Command& command);
void test_lock(const view& in, const Query& query);
/// No state is ever lost, so a reclaim only finds what its client still holds.
void reclaim_open(const view& in, const Query& query, Reply& reply);
void reclaim_lock(const view& in, const Query& query, Reply& reply);
void release_owner(transaction& tx, const Command& command);

// objects.cpp
/// Returns nothing for a file that S3 does not show.
std::optional<v1::ObjectRecord> as_object(const view& in, const Inode& file);
/// Adds the tags, the inode's number as `place`, and the start of its age as `modified_ms`.
/// `moved_ms` is the last rename of a directory in its key.
v1::ListedObject listed_for_expiry(const std::string& key, const Inode& file,
                                   const v1::ObjectRecord& object, std::int64_t moved_ms);
void list_file(const view& in, const Query& query, Reply& reply);
void put_object(transaction& tx, const Command& command, Reply& reply);
void change_object(transaction& tx, const v1::ChangeObject& wish);
void remove_objects(transaction& tx, const Command& command, Reply& reply);
void change_draft(transaction& tx, const Command& command, Reply& reply);
void find_shard_for_key(const view& in, const std::string& key, Reply& reply);
void get_object(const view& in, const Query::GetObject& wish, Reply& reply);
/// Returns only the number of a directory on the way, with its last rename as the ctime, and reads
/// only its entry. A lease on that reply therefore survives changes to the names beside and below.
void take_key_step(const view& in, const Query& query, Reply& reply);

// object_listing.cpp
/// `top` precedes each key.
void list_objects(const view& in, const v1::ListObjects& wish, v1::QueryReply& reply,
                  const std::string& top = {});

}  // namespace dunlin::files
