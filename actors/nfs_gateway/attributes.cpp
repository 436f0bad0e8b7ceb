#include "actors/nfs_gateway/attributes.hpp"

#include "actors/nfs_gateway/free_space.hpp"
#include "runtime/client/sizes.hpp"

namespace dunlin::nfs {

namespace {

/// A bucket without a quota has no size of its own, but `df` needs numbers.
constexpr std::uint64_t unlimited_bytes = 1ULL << 50U, unlimited_files = 1ULL << 32U;
constexpr std::uint32_t allow_and_deny_entries = 3;

const bitmap write_only =
    bitmap_of({attr::time_access_set, attr::time_modify_set, attr::mode_umask});
const bitmap settable = write_only | bitmap_of({attr::size, attr::acl, attr::mode, attr::owner,
                                                attr::owner_group, attr::time_create});
const bitmap from_quota = bitmap_of({attr::files_avail, attr::files_free, attr::files_total,
                                     attr::space_avail, attr::space_free, attr::space_total});

using sink = rpc::writer&;
using source = const attribute_source&;

const bitmap& readable();

bitmap readable_in(std::uint32_t minor) {
  return bitmap(readable())
      .set(attr::suppattr_exclcreat, minor >= 1)
      .set(attr::xattr_support, minor >= 2);
}

bitmap settable_for(source of) { return bitmap(settable).set(attr::mode_umask, of.minor >= 2); }

template <std::uint32_t Value>
void always(sink out, source) {
  out.u32(Value);
}

void write_time(sink out, const Time& time) { out.u64(time.seconds()).u32(time.nanos()); }

std::uint64_t total_bytes(source of) {
  return of.quota.limits().has_bytes() ? of.quota.limits().bytes() : unlimited_bytes;
}
std::uint64_t total_files(source of) {
  return of.quota.limits().has_objects() ? of.quota.limits().objects() : unlimited_files;
}
void write_free_bytes(sink out, source of) {
  out.u64(total_bytes(of) - std::min(total_bytes(of), of.quota.bytes()));
}
void write_free_files(sink out, source of) {
  out.u64(total_files(of) - std::min(total_files(of), of.quota.objects()));
}

void write_mount_point(sink out, source of) {
  const auto id = file_id(of.in, of.file.number());
  out.u64(of.in && id == root_inode ? cookie_of(of.in->name) : id);
}

/// A call without an answer makes the operation run again.
struct retrying_client {
  task<v1::QueryReply> ask(const v1::Route& to, const v1::PartitionQuery& query) const {
    return answered(c.cluster.ask(to, query));
  }

  compound& c;
};

struct attribute {
  std::uint32_t number;
  void (*write)(sink, source);
};

/// The values go on the wire in the order of their numbers.
constexpr attribute attribute_table[]{
    {attr::supported_attrs,
     [](sink out, source of) { write_bitmap(out, readable_in(of.minor) | settable_for(of)); }},
    {attr::type, [](sink out, source of) { out.u32(of.file.type()); }},
    {attr::fh_expire_type, always<0>},
    {attr::change, [](sink out, source of) { out.u64(of.file.change()); }},
    {attr::size, [](sink out, source of) { out.u64(of.file.size()); }},
    {attr::link_support, always<1>},
    {attr::symlink_support, always<1>},
    {attr::named_attr, always<0>},
    {attr::fsid, [](sink out, source of) { of.in ? out.fixed(of.in->id) : out.u64(0).u64(0); }},
    {attr::unique_handles, always<1>},
    {attr::lease_time, [](sink out, source of) { out.u32(of.server.lease.count() / 1000); }},
    {attr::rdattr_error, always<0>},
    {attr::acl, [](sink out, source of) { write_acl(out, of.asker, of.file); }},
    {attr::aclsupport, always<allow_and_deny_entries>},
    {attr::cansettime, always<1>},
    {attr::case_insensitive, always<0>},
    {attr::case_preserving, always<1>},
    {attr::chown_restricted, always<1>},
    {attr::filehandle, [](sink out, source of) { out.opaque(handle_of(of.in, of.file.number())); }},
    {attr::fileid, [](sink out, source of) { out.u64(file_id(of.in, of.file.number())); }},
    {attr::files_avail, write_free_files},
    {attr::files_free, write_free_files},
    {attr::files_total, [](sink out, source of) { out.u64(total_files(of)); }},
    {attr::homogeneous, always<1>},
    {attr::maxfilesize, [](sink out, source) { out.u64(file_bytes_max); }},
    {attr::maxlink, always<links_max>},
    {attr::maxname, always<name_bytes_max>},
    {attr::maxread, [](sink out, source) { out.u64(io_bytes_max); }},
    {attr::maxwrite, [](sink out, source) { out.u64(io_bytes_max); }},
    {attr::mode,
     [](sink out, source of) {
       out.u32(of.file.has_shown_mode() ? of.file.shown_mode() : of.file.mode());
     }},
    {attr::no_trunc, always<1>},
    {attr::numlinks, [](sink out, source of) { out.u32(of.file.links()); }},
    {attr::owner, [](sink out, source of) { write_owner(out, of.asker, of.file); }},
    {attr::owner_group, [](sink out, source of) { write_group(out, of.asker, of.file); }},
    {attr::rawdev, [](sink out, source of) { out.u64(of.file.device()); }},
    {attr::space_avail, write_free_bytes},
    {attr::space_free, write_free_bytes},
    {attr::space_total, [](sink out, source of) { out.u64(total_bytes(of)); }},
    {attr::space_used, [](sink out, source of) { out.u64(of.file.used()); }},
    {attr::time_access, [](sink out, source of) { write_time(out, of.file.atime()); }},
    {attr::time_create, [](sink out, source of) { write_time(out, of.file.birth()); }},
    {attr::time_delta, [](sink out, source) { out.u64(0).u32(1'000'000); }},
    {attr::time_metadata, [](sink out, source of) { write_time(out, of.file.ctime()); }},
    {attr::time_modify, [](sink out, source of) { write_time(out, of.file.mtime()); }},
    {attr::mounted_on_fileid, write_mount_point},
    {attr::suppattr_exclcreat, [](sink out, source of) { write_bitmap(out, settable_for(of)); }},
    {attr::xattr_support, [](sink out, source of) { out.flag(of.in != nullptr); }},
};

const bitmap& readable() {
  static const auto all = [] {
    bitmap bits;
    for (const auto& one : attribute_table)
      bits.set(one.number);
    return bits;
  }();
  return all;
}

std::uint32_t read_mode(rpc::reader& in) {
  const auto mode = in.u32();
  require(mode <= 07777, ERR_INVAL);
  return mode;
}

/// RFC 8275.
void read_mode_and_umask(rpc::reader& in, Attributes& into) {
  const auto mode = read_mode(in), umask = in.u32();
  require(!into.has_mode() && umask <= 0777, ERR_INVAL);
  into.set_mode(mode & ~umask);
  into.set_unmasked_mode(mode & 0777U);
}

void read_time(rpc::reader& in, Time& into) {
  into.set_seconds(static_cast<std::int64_t>(in.u64()));
  into.set_nanos(in.u32());
  require(into.nanos() < 1'000'000'000, ERR_INVAL);
}

void read_new_time(rpc::reader& in, Attributes::NewTime& into) {
  if (in.flag()) read_time(in, *into.mutable_time());
}

}  // namespace

bitmap read_wanted(rpc::reader& in) {
  const auto wanted = read_bitmap(in);
  require((wanted & write_only).none(), ERR_INVAL);
  return wanted;
}

bool supports_all(const bitmap& wanted) { return (wanted & ~(readable() | settable)).none(); }

task<v1::Quota> quota_for(compound& c, const bitmap& wanted) {
  const auto in = c.file().in;
  if (!in || (wanted & from_quota).none()) co_return v1::Quota();
  const retrying_client client{c};
  const auto size = co_await sizes::read_size(client, in->id);
  auto quota = size.quota();
  quota.set_bytes(size.bytes());
  quota.set_objects(size.objects());
  if (size.exact()) co_return co_await space_at(c, quota);
  // While the sums are incomplete, the count in a quota is better.
  v1::PartitionQuery query;
  query.mutable_get_bucket_rules()->set_bucket_id(in->id);
  auto asking = client.ask(cluster_io::to_bucket(in->id), query);
  const auto reply = co_await asking;
  if (reply.rules().has_quota()) quota = reply.rules().quota();
  co_return co_await space_at(c, quota);
}

void write_attributes(rpc::writer& out, const bitmap& wanted, const attribute_source& from) {
  auto given =
      wanted & readable_in(from.minor) & ~hidden_attributes(from.asker, from.in, from.file);
  if (!from.file.has_birth()) given.reset(attr::time_create);
  write_bitmap(out, given);
  const auto start = out.u32(0).bytes.size();
  for (const auto& one : attribute_table)
    if (given[one.number]) one.write(out, from);
  out.set_u32(start - 4, out.bytes.size() - start);
}

bitmap read_attributes(rpc::reader& in, Attributes& into) {
  const auto given = read_bitmap(in);
  rpc::reader values(in.opaque());
  require(supports_all(given), ERR_ATTRNOTSUPP);
  require((given & ~settable).none(), ERR_INVAL);
  if (given[attr::size]) into.set_size(values.u64());
  if (given[attr::acl]) read_acl(values, *into.mutable_acl());
  if (given[attr::mode]) into.set_mode(read_mode(values));
  if (given[attr::owner]) read_owner(values, into);
  if (given[attr::owner_group]) read_group(values, into);
  if (given[attr::time_access_set]) read_new_time(values, *into.mutable_atime());
  if (given[attr::time_create]) read_time(values, *into.mutable_birth());
  if (given[attr::time_modify_set]) read_new_time(values, *into.mutable_mtime());
  if (given[attr::mode_umask]) read_mode_and_umask(values, into);
  require(values.left() == 0, ERR_BADXDR);
  return given;
}

}  // namespace dunlin::nfs
