/// NFS WIRE: the numbers of NFSv4 (RFCs 7530, 8881 and 7862) that the server and the client share.
#pragma once

#include "runtime/rpc/xdr.hpp"

#include <fmt/format.h>

#include <bitset>

namespace dunlin::nfs {

inline constexpr std::uint32_t rpc_version = 2, program = 100'003, version = 4, minor_version = 1;
inline constexpr std::uint32_t compound_procedure = 1;
inline constexpr std::uint32_t auth_none = 0, auth_sys = 1, rpcsec_gss = 6, auth_bytes_max = 400;
inline constexpr std::uint32_t io_bytes_max = 1U << 20U, handle_bytes_max = 128;
inline constexpr std::uint32_t file_sync = 2;

// clang-format off
namespace op {
enum : std::uint32_t {
  access = 3, close = 4, commit = 5, create = 6, getattr = 9, getfh = 10, link = 11, lock = 12,
  lockt = 13, locku = 14, lookup = 15, lookupp = 16, nverify = 17, open = 18, open_downgrade = 21,
  putfh = 22, putpubfh = 23, putrootfh = 24, read = 25, readdir = 26, readlink = 27, remove = 28,
  rename = 29, restorefh = 31, savefh = 32, secinfo = 33, setattr = 34, verify = 37, write = 38,
  backchannel_ctl = 40, bind_conn_to_session = 41, exchange_id = 42, create_session = 43,
  destroy_session = 44, free_stateid = 45, secinfo_no_name = 52, sequence = 53, set_ssv = 54,
  test_stateid = 55, destroy_clientid = 57, reclaim_complete = 58, illegal = 10'044,
  delegreturn = 8,
  open_confirm = 20, renew = 30, setclientid = 35, setclientid_confirm = 36, release_lockowner = 39,
  allocate = 59, copy = 60, deallocate = 62, seek = 69, clone = 71, getxattr = 72, setxattr = 73, listxattrs = 74, removexattr = 75,
};
}

namespace cb_op {
enum : std::uint32_t { recall = 4, recall_slot = 10, sequence = 11, notify_lock = 13 };
}

/// The flags in the result of SEQUENCE.
namespace status_flag {
enum : std::uint32_t { path_down = 0x1, delegation_revoked = 0x40, session_path_down = 0x200, back_channel_fault = 0x400 };
}

namespace attr {
enum : std::uint32_t {
  supported_attrs = 0, type = 1, fh_expire_type = 2, change = 3, size = 4, link_support = 5,
  symlink_support = 6, named_attr = 7, fsid = 8, unique_handles = 9, lease_time = 10,
  rdattr_error = 11, aclsupport = 13, cansettime = 15, case_insensitive = 16, case_preserving = 17,
  chown_restricted = 18, filehandle = 19, fileid = 20, files_avail = 21, files_free = 22,
  files_total = 23, homogeneous = 26, maxfilesize = 27, maxlink = 28, maxname = 29, maxread = 30,
  maxwrite = 31, mode = 33, no_trunc = 34, numlinks = 35, owner = 36, owner_group = 37, rawdev = 41,
  space_avail = 42, space_free = 43, space_total = 44, space_used = 45, time_access = 47,
  time_access_set = 48, time_create = 50, time_delta = 51, time_metadata = 52, time_modify = 53,
  time_modify_set = 54, mounted_on_fileid = 55, suppattr_exclcreat = 75, xattr_support = 82,
};
}
// clang-format on

enum create_mode : std::uint32_t { unchecked, guarded, exclusive, exclusive_with_attributes };
enum open_claim : std::uint32_t {
  claim_name = 0,
  claim_previous = 1,
  claim_delegated_name = 2,
  claim_former_name = 3,
  claim_handle = 4,
  claim_delegated_handle = 5,
  claim_former_handle = 6
};
enum delegation_type : std::uint32_t {
  no_delegation = 0,
  read_delegation = 1,
  no_delegation_because = 3
};
enum delegation_wish : std::uint32_t {
  no_wish = 0,
  wants_read = 0x100,
  wants_write = 0x200,
  wants_any = 0x300,
  wants_none = 0x400,
  cancels_wish = 0x500
};
enum channel_direction : std::uint32_t {
  fore_channel = 1,
  back_channel_only = 2,
  both_channels = 3,
  back_or_both = 7
};
inline constexpr std::uint32_t with_back_channel = 2;  ///< a flag of CREATE_SESSION
enum lock_type : std::uint32_t { read_lock = 1, write_lock, waiting_read_lock, waiting_write_lock };

/// The last bit also stands for all higher ones.
using bitmap = std::bitset<96>;

inline bitmap bitmap_of(std::initializer_list<std::uint32_t> bits) {
  bitmap all;
  for (const auto bit : bits)
    all.set(bit);
  return all;
}

inline bitmap read_bitmap(rpc::reader& in) {
  bitmap all;
  for (std::size_t shift = 0, words = in.u32(); words > 0; --words, shift += 32) {
    const bitmap word(in.u32());
    all |= word << shift;
    if (shift >= all.size() && word.any()) all.set(all.size() - 1);
  }
  return all;
}

inline void write_bitmap(rpc::writer& out, bitmap all) {
  out.u32((all >> 64).any() ? 3 : (all >> 32).any() ? 2 : all.any() ? 1 : 0);
  for (; all.any(); all >>= 32)
    out.u32((all & bitmap(UINT32_MAX)).to_ulong());
}

/// Returns the name under which `dunlin explain` knows the call with this transaction id.
inline std::string request_id(std::uint32_t xid) { return fmt::format("{:016X}", xid); }

}  // namespace dunlin::nfs
