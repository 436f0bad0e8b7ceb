/// UNDO WRITER: changes a bucket of the damage world at random, and knows what it must contain.
#pragma once

#include "tests/trials/damage/damage_world.hpp"
#include "tests/trials/files/virtual_mount.hpp"

#include <boost/json/value.hpp>

namespace dunlin::testkit {

using key_states = std::map<std::string, std::string>;

class undo_writer {
public:
  undo_writer(damage_world& world, std::string bucket);

  void change_something();
  void put(const std::string& key);

  /// Repeats a request until it gets an answer below 500, and throws unless that is a success or
  /// has the tolerated status.
  virtual_cluster::answer insist(const std::string& method, const std::string& key,
                                 const std::string& query = {}, const std::string& body = {},
                                 const std::vector<http::header>& headers = {}, int tolerated = 0);
  boost::json::array rows(const std::string& query);
  /// Reads all that clients see of each key, except for its times. `bytes` gets the contents.
  key_states look(key_states& bytes);

  key_states expected;  ///< the bytes of each key that is no directory

private:
  std::uint64_t draw(std::uint64_t count) { return world_.random() % count; }
  std::string any_key();
  std::string existing_key();
  std::string new_bytes();
  void upload(const std::string& key);
  void change_object();
  void change_file();
  void clone(const std::string& source, const std::string& key);
  nfs::remote_file find(const std::string& path);

  damage_world& world_;
  std::string bucket_;
  std::optional<virtual_mount> mount_;
  nfs::remote_file root_;
};

}  // namespace dunlin::testkit
