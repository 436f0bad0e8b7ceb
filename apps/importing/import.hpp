/// IMPORT: one run of `dunlin import` (docs/moving-in.md).
#pragma once

#include "apps/importing/bucket_pass.hpp"
#include "apps/importing/minio_export.hpp"

namespace dunlin::importing {

struct import_wish {
  pass_options pass{};                 ///< its kind is plan, copy, last or compare_all
  std::vector<std::string> buckets{};  ///< empty: all
  std::string account{}, region{};
  std::optional<minio_identities> identities{};
  std::string root_user{};
  std::optional<std::map<std::string, std::uint64_t>> quotas{};
  std::map<std::string, std::string> replaced_policies{};
  std::set<std::string> without{};
  std::set<std::string>
      into{};  ///< buckets of the cluster that may be written although they are in use
  std::function<bool(const std::string& target, const std::string& bucket)> may_notify{};
  bool again = false;  ///< also writes to buckets whose import has ended, or had another source
};

/// The report says whether anything differs or is left out. Throws std::runtime_error if the
/// import must stop. Returns false if the import of all its buckets had ended before.
bool run_import(const import_wish& wish, const source_store& from, destination& cluster,
                account& in, report& to);

}  // namespace dunlin::importing
