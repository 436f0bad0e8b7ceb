/// FINDINGS: what the checkers of one trial have found wrong, each line led by its checker.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace dunlin::testkit {

class findings {
public:
  void add(const std::string& checker, const std::string& text) {
    if (++counts_[checker] <= kept_max) all_.push_back(checker + ": " + text);
  }
  void add_all(const std::string& checker, const std::vector<std::string>& texts) {
    for (const auto& text : texts)
      add(checker, text);
  }
  const std::vector<std::string>& all() const { return all_; }

private:
  static constexpr int kept_max = 8;  // of one checker: the others may say more about it

  std::map<std::string, int> counts_;
  std::vector<std::string> all_;
};

}  // namespace dunlin::testkit
