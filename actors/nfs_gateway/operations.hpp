/// The operations of NFSv4, under their names in the RFCs, and what they share.
#pragma once

#include "actors/nfs_gateway/attributes.hpp"
#include "actors/nfs_gateway/cached_reads.hpp"
#include "runtime/files/clients.hpp"

namespace dunlin::nfs {

// dispatch.cpp
task<void> run_compound(compound& c);

// leases.cpp
Session served_here(const compound& c, const SessionId& id);
/// Keeps the session of a reply from the root partition, which was asked at that time.
session_table::entry keep_session(compound& c, const SessionReply& reply, milliseconds asked_at);
/// Makes this node the responsible one, and renews the lease (B12).
task<session_table::entry> adopt(compound& c, const SessionId& id);
/// Adopts the session, unless this node has renewed it lately.
task<session_table::entry> renewed_session(compound& c, const SessionId& id);
/// Tells the root partition that the client is ready to open files.
task<Error> complete_reclaim(compound& c);

// client_ids.cpp
/// Completes an Exchange that has the client's id, owner and verifier, and sends it.
task<SessionReply> register_client(compound& c, SessionCommand& command);

// minor_zero.cpp
/// Tells an id that may have expired from one that the cluster has never given out.
bool has_id_mark(std::uint64_t client);
void begin_without_session(compound& c);
/// Is adopt() with the errors of NFSv4.0.
task<void> adopt_or_expire(compound& c, const SessionId& id);
void note_lock_owner(compound& c, const std::string& owner);

// owner_order.cpp
/// Precedes each NFSv4.0 operation. Returns true if it has repeated the operation's last reply.
task<bool> take_owner_turn(compound& c, std::uint32_t code);
void end_owner_turn(compound& c, std::uint32_t code, Error outcome, std::string_view result);
void forget_lock_owner(compound& c, std::string_view owner);

// callbacks.cpp
/// Makes the request's connection the back channel. That of a new session has made no call yet.
void bind_back_channel(compound& c, const session_table::entry& session, bool is_new);
/// Returns nothing unless the client can be called about the current file.
std::optional<Mount> mount_for_callbacks(compound& c);

// state_ops.cpp
/// Sends the command about the current file, and writes the stateid of its reply. The open that it
/// names is no longer ordinary.
task<void> change_state(compound& c, Command& command);
/// The opens and locks of a snapshot's files are not stored.
inline bool has_states(const file_ref& file) { return !file.in || !file.in->live; }
/// Returns the state that the client still holds, or refuses with ERR_NO_GRACE.
task<Reply> reclaim(compound& c, Query& query);

}  // namespace dunlin::nfs

namespace dunlin::nfs::ops {

// minor_zero.cpp
task<void> setclientid(compound& c);
task<void> setclientid_confirm(compound& c);
task<void> renew(compound& c);
task<void> release_lockowner(compound& c);

// xattr_ops.cpp
task<void> getxattr(compound& c);
task<void> setxattr(compound& c);
task<void> listxattrs(compound& c);
task<void> removexattr(compound& c);

// client_ids.cpp
task<void> exchange_id(compound& c);
task<void> reclaim_complete(compound& c);
task<void> destroy_clientid(compound& c);

// session_ops.cpp
task<void> create_session(compound& c);
task<void> sequence(compound& c);
task<void> bind_conn_to_session(compound& c);
task<void> backchannel_ctl(compound& c);
task<void> set_ssv(compound& c);
task<void> destroy_session(compound& c);

// handle_ops.cpp
task<void> putrootfh(compound& c);
task<void> putfh(compound& c);
task<void> getfh(compound& c);
task<void> savefh(compound& c);
task<void> restorefh(compound& c);
task<void> lookup(compound& c);
task<void> lookupp(compound& c);
task<void> secinfo(compound& c);
task<void> secinfo_no_name(compound& c);

// directory_ops.cpp
task<void> create(compound& c);
task<void> link(compound& c);
task<void> rename(compound& c);
task<void> remove(compound& c);
task<void> readdir(compound& c);

// file_ops.cpp
task<void> access(compound& c);
task<void> getattr(compound& c);
task<void> verify(compound& c);
task<void> nverify(compound& c);
task<void> setattr(compound& c);
task<void> readlink(compound& c);

// content_ops.cpp
task<void> read(compound& c);
task<void> seek(compound& c);
task<void> copy(compound& c);
task<void> clone(compound& c);
task<void> allocate(compound& c);
task<void> deallocate(compound& c);
task<void> write(compound& c);
task<void> commit(compound& c);

// state_ops.cpp
task<void> open(compound& c);
task<void> open_confirm(compound& c);
task<void> open_downgrade(compound& c);
task<void> close(compound& c);
task<void> delegreturn(compound& c);
task<void> test_stateid(compound& c);
task<void> free_stateid(compound& c);

// lock_ops.cpp
task<void> lock(compound& c);
task<void> lockt(compound& c);
task<void> locku(compound& c);

}  // namespace dunlin::nfs::ops
