#include "actors/nfs_gateway/handles.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/rpc/xdr.hpp"

namespace dunlin::nfs {

/// The bits of a handle's first word. Releases before 19 know only the first one.
static constexpr std::uint32_t names_bucket = 1, of_signed_mount = 2;
static constexpr std::size_t signature_bytes = 16;

std::string handle_of(const volume* in, std::uint64_t inode, bool in_unsigned_mount) {
  rpc::writer out;
  if (!in) return out.u32(in_unsigned_mount ? 0 : of_signed_mount).bytes;
  const auto& key = in->settings.handle_key();
  const auto signs = !key.empty() && !(in_unsigned_mount && in->settings.unsigned_handles());
  out.u32(names_bucket | (signs ? of_signed_mount : 0)).fixed(in->id).u64(inode).opaque(in->name);
  if (signs) out.fixed(crypto::hmac_sha256(key, out.bytes).substr(0, signature_bytes));
  return std::move(out.bytes);
}

handle_parts parse_handle(std::string_view handle) try {
  rpc::reader in(handle);
  handle_parts parts;
  const auto form = in.u32(names_bucket | of_signed_mount);
  parts.is_signed = (form & of_signed_mount) != 0;
  if ((form & names_bucket) != 0) {
    parts.id = in.fixed(16);
    parts.inode = in.u64();
    parts.name = in.opaque();
    if (parts.is_signed) in.fixed(signature_bytes);
  }
  files::require(in.left() == 0, files::ERR_BADHANDLE);
  return parts;
} catch (const rpc::bad_xdr&) {
  throw files::refusal{files::ERR_BADHANDLE};
}

bool accepts(const volume& in, std::string_view handle, const handle_parts& parts) {
  if (parts.is_signed)
    return crypto::constant_time_equal(handle, handle_of(&in, parts.inode, false));
  // Every client may look the root up, and a mount cannot replace the handle of its root.
  return parts.inode == files::root_inode || files::accepts_unsigned_handles(in.settings);
}

}  // namespace dunlin::nfs
