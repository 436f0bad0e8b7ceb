/// Seals short secrets, such as those of access keys, with a node's sealing keys
/// (docs/decisions/0071). A sealed secret is printable text, so it fits where the plain one stood.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::crypto {

/// Returns the name of the key that has sealed the text, in hexadecimal. It is empty for plain
/// text.
std::string_view sealed_by(std::string_view text);

class secret_sealer {
public:
  secret_sealer() = default;
  /// The first key seals, and all keys open.
  explicit secret_sealer(std::vector<std::string> sealing_keys);

  /// Lets open() return this secret for this label if the node lacks the key that has sealed it.
  void add_fallback(std::string label, std::string secret);

  bool has_keys() const { return !keys_.empty(); }
  const std::vector<std::string>& keys() const { return keys_; }
  /// Returns the names of the keys in hexadecimal, in the order of the keys.
  const std::vector<std::string>& names() const { return names_; }
  bool has_key(std::string_view name) const;

  /// The result is the same each time. Needs a key.
  std::string seal(std::string_view label, std::string_view secret) const;
  /// Returns plain text unchanged. Returns nothing if the key is missing, if the text is damaged,
  /// or if it was sealed under another label.
  std::optional<std::string> open(std::string_view label, std::string_view text) const;

private:
  std::vector<std::string> keys_, names_;
  std::string fallback_label_, fallback_secret_;
};

}  // namespace dunlin::crypto
