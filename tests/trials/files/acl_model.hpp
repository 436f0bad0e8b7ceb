/// ACL MODEL (F24): four users of one NFS client change ACLs and modes, create and remove files,
/// and try their rights. Each answer must be the one of RFC 8881, section 6. The model knows only
/// what is on the wire, and shares no rule with the server. A wrong answer throws
/// std::runtime_error.
#pragma once

#include "runtime/nfs/acls.hpp"

#include <list>
#include <random>

namespace dunlin::testkit {

class acl_model {
public:
  struct user {
    std::uint32_t uid, gid;
  };
  struct object {
    nfs::remote_file remote;
    std::string name;
    object* parent = nullptr;
    bool is_directory = true;
    user owner{};
    std::vector<nfs::wire_ace> acl{};
    /// As it was set or inherited. A mode may add denials, which the next mode may lift.
    std::vector<nfs::wire_ace> given{};
    bool is_special = false;
  };

  /// The directory must be empty, and belong to the client's present user.
  acl_model(nfs::client& by, const nfs::remote_file& directory, std::uint64_t seed);

  /// Returns false if the cluster takes no ACLs yet. The call must be repeated until it is true.
  coro::task<bool> begin();
  coro::task<void> step();

  bool may_be_release_22 = false;  ///< whose modes leave out the rights of named users and groups

private:
  void act_as(const user& who);
  std::vector<nfs::wire_ace> draw_acl(bool for_directory);
  /// Reads the ACL into the object, checks the mode against it, and returns the mode.
  coro::task<std::uint32_t> fetch(object& one);
  coro::task<void> replace_acl(object& one, user who);
  coro::task<void> change_mode(object& one, user who);
  coro::task<void> create(object& directory, user who);
  coro::task<void> remove(object& one, user who);
  coro::task<void> try_rights(object& one, user who);

  nfs::client& client_;
  std::mt19937_64 random_;
  std::list<object> objects_;
  int names_ = 0;
};

}  // namespace dunlin::testkit
