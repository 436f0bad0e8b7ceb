/// SIMULATED IDENTITY: a cluster's authority is a shared secret, a certificate is a name under it.
/// Same refusals as the real one, none of its strength.
#pragma once

#include "runtime/crypto/identity.hpp"

#include <functional>

namespace dunlin::simulation {

class sim_identity final : public crypto::identity {
public:
  sim_identity(std::string authority, node_id node)
      : authority_{std::move(authority)}, node_{std::move(node)} {}

  /// Another bundle: a new key, certified by `authority`. `other` is trusted too; empty: none is.
  void renew(std::string authority, std::string other) {
    authority_ = std::move(authority);
    other_ = std::move(other);
    key_ += '+';
  }

  /// Hears of each certificate that is of no authority which this one trusts.
  using stranger_listener = std::function<void(const node_id& name, std::string_view certificate)>;
  void on_stranger(stranger_listener listener) { on_stranger_ = std::move(listener); }

  std::string certificate() const override { return certificate_of(authority_, node_, key_); }

  std::string sign(std::string_view bytes) override {
    return seal(authority_ + key_, node_, bytes);
  }

  result<void> verify(std::string_view certificate, const node_id& name, std::string_view bytes,
                      std::string_view signature) const override {
    const std::string key{certificate.substr(certificate.rfind(' ') + 1)};
    for (const auto* trusted : {&authority_, &other_}) {
      if (trusted->empty() || certificate != certificate_of(*trusted, name, key)) continue;
      if (signature != seal(*trusted + key, name, bytes)) return ec::refused;
      return {};
    }
    if (on_stranger_) on_stranger_(name, certificate);
    return ec::refused;
  }

private:
  static std::string certificate_of(std::string_view authority, const node_id& name,
                                    const std::string& key) {
    return name + " is " + seal(authority, name, key) + " " + key;
  }

  /// FNV-1a: the same on every machine.
  static std::string seal(std::string_view secret, const node_id& name, std::string_view bytes) {
    auto hash = 0xcbf29ce484222325ull;
    for (const auto part : {secret, std::string_view{name}, bytes}) {
      for (const unsigned char c : part)
        hash = (hash ^ c) * 0x100000001b3ull;
      hash = (hash ^ 0xff) * 0x100000001b3ull;
    }
    return std::to_string(hash);
  }

  std::string authority_, other_;
  std::string key_ = "key";
  node_id node_;
  stranger_listener on_stranger_;
};

}  // namespace dunlin::simulation
