/// REACH: what a signed-in caller could do, so that a client can leave out the rest. It tries
/// examples of the names that the caller's policies mention. It grants nothing: each request is
/// judged when it comes.
#pragma once

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/grounds.hpp"

namespace dunlin::s3 {

class reach {
public:
  /// Refers to the context. Its bucket counts if its operation is on a bucket.
  reach(const context& c, policy::grounds on);

  bool may(const permission& wanted) const;
  /// Returns examples of names such that the action is allowed on the ARN `head` + `kind` + name.
  std::vector<std::string> names_for(std::string_view action, const std::string& head,
                                     const std::string& kind) const;
  /// Returns whether it is allowed on some object that lies directly in the folder.
  bool may_in(std::string_view action, const std::string& folder) const;
  bool may_list(const std::string& folder) const;
  /// Returns the folders that the policies name, and in which the caller can do something.
  /// `top` is the folder of a snapshot, or empty for the live tree.
  std::vector<std::string> folders(const std::string& top = {}) const;
  /// Returns whether the caller can list, read or write anything in the bucket.
  bool has_access() const;
  /// Returns whether an object's own tags or ACL may allow more than may_in() finds.
  bool depends_on_objects() const;

private:
  /// A pattern's text before its first wildcard, and the rest with a letter for each wildcard.
  struct example {
    std::string fixed, rest;
    auto operator<=>(const example&) const = default;
  };
  static example example_of(const std::vector<policy::pattern_piece>& pattern, bool of_key);
  void add_examples(const policy::document& from);
  bool may_use(const std::string& folder) const;

  const context& c_;
  policy::grounds on_;
  std::set<example> resources_, keys_;
};

/// Returns a copy of the context in which the caller asks about this bucket.
context about_bucket(const context& c, const v1::BucketRecord& bucket);

/// Returns whether the caller can list, read or write anything in the bucket.
task<bool> can_reach(const context& c, const v1::BucketRecord& bucket);

}  // namespace dunlin::s3
