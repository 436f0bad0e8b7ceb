#include "runtime/crypto/shown_certificate.hpp"

#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/x509.hpp"

#include <openssl/asn1.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <memory>

namespace dunlin::crypto {

namespace {

constexpr int days_warned = 30;

using time_ptr = std::unique_ptr<ASN1_TIME, freed_by<&ASN1_STRING_free>>;

std::string reason_of(ec error) {
  return error == ec::not_found ? "there is no such file"
         : error == ec::damaged ? "it is larger than any certificate"
                                : "it cannot be read";
}

/// "2027-01-31"
std::string day_of(const ASN1_TIME* time) {
  tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return "an unknown day";
  std::string text(10, '\0');
  std::strftime(text.data(), text.size() + 1, "%Y-%m-%d", &parts);
  return text;
}

/// Until the certificate ends; negative: it has.
std::optional<int> days_left(const X509* certificate, std::chrono::seconds now) {
  const time_ptr from{ASN1_TIME_set(nullptr, now.count())};
  int days = 0, seconds = 0;
  if (!from || ASN1_TIME_diff(&days, &seconds, from.get(), X509_get0_notAfter(certificate)) != 1)
    return {};
  return seconds < 0 ? days - 1 : days;
}

std::optional<std::string> first_plain_name(X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, freed_by<&GENERAL_NAMES_free>> all{
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr))};
  for (int i = 0; all && i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const auto* one = sk_GENERAL_NAME_value(all.get(), i);
    if (one->type != GEN_DNS) continue;
    std::string name(reinterpret_cast<const char*>(ASN1_STRING_get0_data(one->d.dNSName)),
                     static_cast<std::size_t>(ASN1_STRING_length(one->d.dNSName)));
    if (!name.empty() &&
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == name.npos)
      return name;
  }
  return {};
}

std::optional<std::string> flaw_of_pair(const std::string& certificate_file,
                                        const std::string& key_file, const certificate_keys& keys) {
  const auto of_shown = keys.certificate + " " + certificate_file;
  const auto of_secret = keys.key + " " + key_file;
  const auto shown = read_secret_file(certificate_file), secret = read_secret_file(key_file);
  if (!shown) return of_shown + ": " + reason_of(shown.error());
  if (!secret) return of_secret + ": " + reason_of(secret.error());
  const auto certificate = certificate_of_pem(*shown);
  if (!certificate) return of_shown + " holds no certificate in PEM";
  const auto key = key_of(*secret);
  if (!key) return of_secret + " holds no key in PEM, or one with a pass phrase";
  const auto fits = X509_check_private_key(certificate.get(), key.get()) == 1;
  ERR_clear_error();
  if (!fits) return of_secret + " does not belong to " + of_shown;
  return {};
}

}  // namespace

std::optional<std::string> certificate_flaw(const std::string& section,
                                            const std::string& certificate_file,
                                            const std::string& key_file) {
  return flaw_of_pair(certificate_file, key_file, {section + ".certificate", section + ".key"});
}

std::optional<std::string> certificate_trouble(const std::string& certificate_file,
                                               const std::string& key_file,
                                               std::chrono::seconds now,
                                               const certificate_keys& keys) {
  if (auto flaw = flaw_of_pair(certificate_file, key_file, keys)) return flaw;
  const auto shown = read_secret_file(certificate_file);
  const auto certificate = certificate_of_pem(shown ? *shown : "");
  if (!certificate) return {};  // it is being replaced
  const auto* end = X509_get0_notAfter(certificate.get());
  const auto left = days_left(certificate.get(), now);
  if (!left || *left >= days_warned) return {};
  return keys.certificate + " " + certificate_file + (*left < 0 ? " ended on " : " ends on ") +
         day_of(end) + "; put a new one in its place, nodes take it by themselves";
}

std::optional<std::string> covered_host(const std::string& certificate_file,
                                        const std::vector<std::string>& hosts) {
  const auto shown = read_secret_file(certificate_file);
  const auto certificate = shown ? certificate_of_pem(*shown) : nullptr;
  if (!certificate) return {};
  for (const auto& host : hosts)
    if (X509_check_ip_asc(certificate.get(), host.c_str(), 0) == 1 ||
        X509_check_host(certificate.get(), host.data(), host.size(), 0, nullptr) == 1)
      return host;
  return first_plain_name(certificate.get());
}

}  // namespace dunlin::crypto
