/// NFS CLIENT: a small NFSv4.1 client without a cache, for tests, the simulation and benchmarks.
/// Each function sends one request, and throws files::refusal with the server's status. A function
/// that returns a task has encoded its arguments already.
#pragma once

#include "messages/files/protocol.hpp"
#include "runtime/nfs/wire.hpp"
#include "runtime/task.hpp"

#include <array>
#include <vector>

namespace dunlin::nfs {

using coro::task;

struct request {
  /// Returns the writer for the operation's arguments.
  rpc::writer& add(std::uint32_t operation) {
    ++operations;
    return out.u32(operation);
  }

  std::uint32_t operations = 0;
  rpc::writer out;
};

struct response {
  /// Passes the head of the next result, and returns the reader for its values.
  rpc::reader& next() {
    in.u64();
    return in;
  }

  std::unique_ptr<const std::string> record;
  rpc::reader in{""};
};

struct remote_file {
  std::string handle;
  std::string state = std::string(16, '\0');  ///< a stateid; by default the anonymous one
  std::string delegation{};                   ///< a stateid, if open() has got one
  std::uint32_t seqid = 0;  ///< as open() has got it; `state` has 0, which means the current one
};

struct open_options {
  std::optional<create_mode> create = unchecked;
  std::uint32_t access = files::share_read | files::share_write, deny = 0, mode = 0644;
  delegation_wish wish = no_wish;
};

struct directory_page {
  std::vector<std::string> names;
  std::uint64_t cookie = 0;  ///< where the next page begins; 0: there is none
};

class client {
public:
  using transport = std::function<void(std::string record, std::function<void(std::string)> done)>;

  /// A client with a known name and another `boot` is that client after a reboot.
  client(transport send, std::string name, std::uint64_t boot = 1);

  /// Creates a session, and returns the bucket's root directory.
  task<remote_file> mount(std::string bucket);
  task<void> unmount();
  task<void> renew() { return run({}); }

  task<remote_file> look_up(const remote_file& directory, std::string_view name);
  /// Fills in the number, type, change, size, mode, links, uid, gid and used bytes.
  task<files::Inode> stat(const remote_file& file);
  task<directory_page> list(const remote_file& directory, std::uint64_t cookie = 0,
                            std::uint32_t bytes = 32'768);
  task<remote_file> mkdir(const remote_file& directory, std::string_view name,
                          std::uint32_t mode = 0755);
  task<void> link(const remote_file& file, const remote_file& directory, std::string_view name);
  task<void> rename(const remote_file& from, std::string_view name, const remote_file& to,
                    std::string_view new_name);
  task<void> remove(const remote_file& directory, std::string_view name);

  /// With an empty name it opens `at` itself.
  task<remote_file> open(const remote_file& at, std::string_view name,
                         const open_options& how = {});
  /// Names the open's seqid, as Linux does. If that is too old, a second request names none.
  task<void> close(remote_file file);
  task<std::string> read(const remote_file& file, std::uint64_t offset, std::uint32_t length);
  task<void> write(const remote_file& file, std::uint64_t offset, std::string_view bytes);
  task<void> truncate(const remote_file& file, std::uint64_t size);
  /// Returns the file with the state of its locks, for unlock().
  task<remote_file> lock(const remote_file& file, std::uint64_t offset, std::uint64_t length,
                         lock_type type = write_lock);
  task<void> unlock(const remote_file& locked, std::uint64_t offset, std::uint64_t length);

  task<void> return_delegation(const remote_file& file);
  /// Makes the present connection the back channel.
  task<void> bind();

  /// Sends the operations after a SEQUENCE. At most 64 calls may be open.
  task<response> call(request what);
  task<response> call_without_session(request what);

  std::uint32_t last_xid() const { return xid_; }

  std::uint32_t uid = 1000, gid = 1000;
  std::uint32_t minor = minor_version;  ///< with 0, only call_without_session() works
  bool takes_callbacks = false;         ///< mount() asks for a back channel
  std::uint32_t status_flags = 0;  ///< of the last SEQUENCE, if the whole request has succeeded

private:
  task<void> run(request what);
  task<void> create_session();
  coro::async<std::string> exchange(const request& first, const request& rest);

  struct slot {
    std::uint32_t sequence = 0;
    bool is_busy = false;
  };

  transport send_;
  std::string name_, session_;
  std::uint64_t boot_, id_ = 0;
  std::uint32_t xid_;
  std::array<slot, files::slots_max> slots_{};
};

/// Returns a request that begins with PUTFH.
request on(const remote_file& file);

}  // namespace dunlin::nfs
