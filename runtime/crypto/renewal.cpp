#include "runtime/crypto/renewal.hpp"

#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/x509.hpp"

#include <array>
#include <utility>

namespace dunlin::crypto {

namespace {

constexpr std::array<std::string_view, 4> step_names{"", "trust\n", "issue\n", "forget\n"};

std::string text_or_none(const std::string& path) {
  auto read = read_secret_file(path);
  return read ? std::move(*read) : std::string{};
}

struct ca_texts {
  std::string key, certificate;
};

/// The files of FOLDER/ca; those that are empty are left out, and a key that will issue no more.
result<void> write_ca(const std::string& folder, const authorities<ca_texts>& both, ca_step step) {
  std::vector<secret_file> all{
      {"key.pem", both.issuer.key},
      {"certificate.pem", both.issuer.certificate},
      {"other-key.pem", step == ca_step::trust ? std::string_view{both.other.key} : ""},
      {"other.pem", both.other.certificate},
      {"step", step_names.at(static_cast<std::size_t>(step))}};
  std::erase_if(all, [](const secret_file& one) { return one.bytes.empty(); });
  return write_secret_folder(folder + "/ca", all);
}

/// Key and certificate are two files: for a moment the first holds both keys.
result<void> replace_certificate(const std::string& at, const bundle& before, const bundle& next) {
  auto done = write_secret_file(at + "/key.pem", before.key + next.key);
  if (done) done = write_secret_file(at + "/certificate.pem", next.certificate);
  if (done) done = write_secret_file(at + "/key.pem", next.key);
  return done;
}

}  // namespace

ca_step step_of_ca(const std::string& folder) {
  const auto text = text_or_none(folder + "/ca/step");
  for (std::size_t i = 0; i < step_names.size(); ++i)
    if (text == step_names.at(i)) return static_cast<ca_step>(i);
  return ca_step::none;
}

authorities<std::string> authorities_in(const std::string& folder) {
  const auto in = [&](const char* file) {
    return authority_of({text_or_none(folder + "/ca/" + file), "", ""});
  };
  return {in("certificate.pem"), in("other.pem")};
}

result<ca_step> advance_ca(const std::string& folder, const std::string& cluster) {
  if (const auto ca = cluster_ca::load(folder); !ca) return ca.error();
  const auto file = [&](const char* name) { return text_or_none(folder + "/ca/" + name); };
  const authorities<ca_texts> before{{file("key.pem"), file("certificate.pem")},
                                     {file("other-key.pem"), file("other.pem")}};
  const auto next = after(step_of_ca(folder));
  const auto both = at_step(next, before, [&] {
    const auto key = make_key();
    return ca_texts{to_pem(key.get()), to_pem(make_authority(cluster, key.get()).get())};
  });
  if (!key_of(both.issuer.key) || !certificate_of_pem(both.issuer.certificate)) return ec::damaged;
  if (auto done = write_ca(folder, both, next); !done) return done.error();
  return next;
}

result<void> fit_bundle(const std::string& folder, const node_id& name, bool anew,
                        std::chrono::seconds valid) {
  const auto ca = cluster_ca::load(folder);
  if (!ca) return ca.error();
  const auto next = ca->issue(name, valid);
  if (!next) return next.error();
  const auto at = folder + "/" + name;
  const auto read = load_bundle(folder, name);
  const auto before = read ? *read : bundle{};
  if (before.ca != next->ca)
    if (auto done = write_secret_file(at + "/ca.pem", next->ca); !done) return done;
  const auto shown = certificate_of_pem(before.certificate);
  if (!anew && shown && issued_by(shown.get(), certificate_of_pem(next->ca).get())) return {};
  return replace_certificate(at, before, *next);
}

}  // namespace dunlin::crypto
