/// POLICY REVIEW: translates all policies before anything is written, and shows the result.
#pragma once

#include "apps/importing/report.hpp"
#include "runtime/policy/translation.hpp"

#include <map>
#include <set>

namespace dunlin::importing {

class policy_review {
public:
  /// `replacements` has the operator's own documents, by the names that `translate` gets.
  policy_review(report& to, bool shows_all, std::map<std::string, std::string> replacements)
      : to_{to}, shows_all_{shows_all}, replacements_{std::move(replacements)} {}

  /// `name` is "policy/NAME", "key/ID" or "bucket/NAME". An empty result has no statement.
  std::string translate(const std::string& name, const std::string& json,
                        policy::policy_origin from);

  /// Throws std::runtime_error if a replacement was not used.
  void expect_all_used() const;

private:
  report& to_;
  bool shows_all_;
  std::map<std::string, std::string> replacements_;
};

}  // namespace dunlin::importing
