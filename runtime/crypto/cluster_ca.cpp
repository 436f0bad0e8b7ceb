#include "runtime/crypto/cluster_ca.hpp"

#include "runtime/crypto/bundle_watch.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/x509.hpp"

#include <openssl/err.h>

#include <algorithm>
#include <ctime>

namespace dunlin::crypto {

struct cluster_ca::parts {
  std::string folder;
  key_ptr key;
  certificate_ptr certificate;
  std::string other;  // the next CA or the one before, while it is renewed
};

namespace {

using signing_ptr = std::unique_ptr<EVP_MD_CTX, freed_by<&EVP_MD_CTX_free>>;

bool issued_by_any(X509* certificate, const std::vector<certificate_ptr>& authorities) {
  return std::ranges::any_of(authorities,
                             [&](const auto& one) { return issued_by(certificate, one.get()); });
}

class bundle_identity final : public identity {
public:
  bundle_identity(std::vector<certificate_ptr> ca, certificate_ptr own, key_ptr key)
      : ca_(std::move(ca)), own_der_(to_der(own.get())), key_(std::move(key)) {}

  std::string certificate() const override { return own_der_; }

  std::string sign(std::string_view bytes) override {
    const signing_ptr signing{EVP_MD_CTX_new()};
    const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
    DUNLIN_ASSERT(EVP_DigestSignInit(signing.get(), nullptr, EVP_sha256(), nullptr, key_.get()) ==
                  1);
    std::size_t size = 0;
    DUNLIN_ASSERT(EVP_DigestSign(signing.get(), nullptr, &size, data, bytes.size()) == 1);
    std::string signature(size, '\0');
    auto* target = reinterpret_cast<unsigned char*>(signature.data());
    DUNLIN_ASSERT(EVP_DigestSign(signing.get(), target, &size, data, bytes.size()) == 1);
    signature.resize(size);
    return signature;
  }

  result<void> verify(std::string_view certificate_der, const node_id& name, std::string_view bytes,
                      std::string_view signature) const override {
    const auto certificate = certificate_of_der(certificate_der);
    if (certificate == nullptr) return ec::bad_message;
    const auto named = name_of(certificate.get());
    if (!named) return named.error();
    if (*named != name || !issued_by_any(certificate.get(), ca_)) return ec::refused;
    const signing_ptr checking{EVP_MD_CTX_new()};
    const auto good =
        EVP_DigestVerifyInit(checking.get(), nullptr, EVP_sha256(), nullptr,
                             X509_get0_pubkey(certificate.get())) == 1 &&
        EVP_DigestVerify(checking.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                         signature.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                         bytes.size()) == 1;
    ERR_clear_error();
    if (!good) return ec::refused;
    return {};
  }

private:
  std::vector<certificate_ptr> ca_;
  std::string own_der_;
  key_ptr key_;
};

/// A greeting in the middle of which the bundle changes fails, and is tried again.
class renewed_identity final : public identity {
public:
  renewed_identity(std::shared_ptr<bundle_watch> watch, std::shared_ptr<identity> first)
      : made_{std::move(watch), make_identity, std::move(first)} {}

  std::string certificate() const override { return made_.newest()->certificate(); }
  std::string sign(std::string_view bytes) override { return made_.newest()->sign(bytes); }
  result<void> verify(std::string_view certificate_der, const node_id& name, std::string_view bytes,
                      std::string_view signature) const override {
    return made_.newest()->verify(certificate_der, name, bytes, signature);
  }

private:
  mutable made_of_bundle<std::shared_ptr<identity>> made_;
};

}  // namespace

bool valid_node_name(std::string_view name) {
  const auto alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !name.empty() && name.size() <= 63 && name != "ca" && alphanumeric(name.front()) &&
         std::all_of(name.begin(), name.end(),
                     [&](char c) { return alphanumeric(c) || c == '.' || c == '_' || c == '-'; });
}

cluster_ca::cluster_ca(std::unique_ptr<parts> from) : parts_(std::move(from)) {}
cluster_ca::cluster_ca(cluster_ca&&) noexcept = default;
cluster_ca& cluster_ca::operator=(cluster_ca&&) noexcept = default;
cluster_ca::~cluster_ca() = default;

result<cluster_ca> cluster_ca::create(const std::string& folder, const std::string& cluster) {
  const auto key_path = folder + "/ca/key.pem";
  const auto present = read_secret_file(key_path);
  if (present || present.error() != ec::not_found) return ec::already_exists;
  auto made = std::make_unique<parts>();
  made->folder = folder;
  made->key = make_key();
  made->certificate = make_authority(cluster, made->key.get());
  // The key last: a CA is there when its key is.
  auto done = write_secret_file(folder + "/ca/certificate.pem", to_pem(made->certificate.get()));
  if (done) done = write_secret_file(key_path, to_pem(made->key.get()));
  if (!done) return done.error();
  return cluster_ca{std::move(made)};
}

result<cluster_ca> cluster_ca::load(const std::string& folder) {
  const auto key = read_secret_file(folder + "/ca/key.pem");
  if (!key) return key.error();
  const auto certificate = read_secret_file(folder + "/ca/certificate.pem");
  if (!certificate) return certificate.error();
  auto read = std::make_unique<parts>();
  read->folder = folder;
  read->key = key_of(*key);
  read->certificate = certificate_of_pem(*certificate);
  if (!read->key || !read->certificate) return ec::damaged;
  if (X509_check_private_key(read->certificate.get(), read->key.get()) != 1) return ec::damaged;
  if (auto other = read_secret_file(folder + "/ca/other.pem")) read->other = std::move(*other);
  return cluster_ca{std::move(read)};
}

result<bundle> cluster_ca::issue(const node_id& name, std::chrono::seconds valid) const {
  if (!valid_node_name(name)) return ec::invalid_argument;
  const auto key = make_key();
  const auto certificate = make_certificate({name, false, valid}, key.get(),
                                            parts_->certificate.get(), parts_->key.get());
  return bundle{to_pem(parts_->certificate.get()) + parts_->other, to_pem(certificate.get()),
                to_pem(key.get())};
}

result<void> cluster_ca::write_bundle(const node_id& name) const {
  const auto made = issue(name);
  if (!made) return made.error();
  return write_secret_folder(
      parts_->folder + "/" + name,
      {{"ca.pem", made->ca}, {"key.pem", made->key}, {"certificate.pem", made->certificate}});
}

result<bundle> load_bundle(const std::string& folder, const node_id& name) {
  if (!valid_node_name(name)) return ec::invalid_argument;
  bundle read;
  for (auto [part, file] : {std::pair{&read.ca, "/ca.pem"},
                            {&read.certificate, "/certificate.pem"},
                            {&read.key, "/key.pem"}}) {
    auto bytes = read_secret_file(folder + "/" + name + file);
    if (!bytes) return bytes.error();
    *part = std::move(*bytes);
  }
  const auto whole = make_identity(read);
  if (!whole) return whole.error();
  const auto named = certificate_name((*whole)->certificate());
  if (!named || *named != name) return ec::damaged;
  read.key = to_pem(key_for(certificate_of_pem(read.certificate).get(), read.key).get());
  return read;
}

std::string mark_of(const bundle& from) {
  return hex(sha256::of(from.ca + from.certificate)).substr(0, 16);
}

validity validity_of(std::string_view pem) {
  const auto certificate = certificate_of_pem(pem);
  if (!certificate) return {};
  const auto seconds = [](const ASN1_TIME* time) -> std::int64_t {
    tm parts{};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
  };
  return {seconds(X509_get0_notBefore(certificate.get())),
          seconds(X509_get0_notAfter(certificate.get()))};
}

result<node_id> certificate_name(std::string_view certificate_der) {
  const auto certificate = certificate_of_der(certificate_der);
  if (certificate == nullptr) return ec::bad_message;
  return name_of(certificate.get());
}

std::string issuer_of(const bundle& from) {
  if (const auto own = certificate_of_pem(from.certificate))
    for (const auto& ca : certificates_of_pem(from.ca))
      if (issued_by(own.get(), ca.get())) return to_pem(ca.get());
  return from.ca;
}

std::string authority_of(const bundle& from) {
  const auto ca = certificate_of_pem(issuer_of(from));
  return ca ? hex(sha256::of(to_der(ca.get()))) : std::string{};
}

std::string authority_over(std::string_view certificate_der, std::string_view ca_der) {
  const auto certificate = certificate_of_der(certificate_der);
  const auto ca = certificate_of_der(ca_der);
  if (!certificate || !ca || !issued_by(certificate.get(), ca.get())) return {};
  return hex(sha256::of(to_der(ca.get())));
}

result<std::shared_ptr<identity>> make_identity(const bundle& from) {
  auto ca = certificates_of_pem(from.ca);
  auto own = certificate_of_pem(from.certificate);
  auto key = own ? key_for(own.get(), from.key) : nullptr;
  if (!key || !issued_by_any(own.get(), ca)) return ec::damaged;
  std::shared_ptr<identity> made =
      std::make_shared<bundle_identity>(std::move(ca), std::move(own), std::move(key));
  if (from.watch) made = std::make_shared<renewed_identity>(from.watch, std::move(made));
  return made;
}

}  // namespace dunlin::crypto
