#include "runtime/outlets/checks.hpp"

#include "runtime/outlets/credentials.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <ctime>
#include <stdexcept>

namespace dunlin::outlets {

std::vector<std::string> flaws_of(const topology::event_target& target) {
  constexpr std::size_t authorities_bytes_max = 16U << 20U;
  std::vector<std::string> all;
  const auto add = [&](const std::string& flaw) {
    if (!flaw.empty()) all.push_back(fmt::format("target {}: {}", target.name, flaw));
  };
  for (const auto& [key, path] : {std::pair{"secret_file ", target.secret_file},
                                  std::pair{"authorization_file ", target.authorization_file}}) {
    try {
      read_secret(path);
    } catch (const std::runtime_error& why) {
      add(key + std::string(why.what()));
    }
  }
  if (!target.ca_file.empty() && plain_text::read_file(target.ca_file, authorities_bytes_max)
                                         .value_or("")
                                         .find(" CERTIFICATE-----") == std::string::npos)
    add("ca_file " + target.ca_file + " must be readable, and hold certificates in PEM");
  add(certificate_flaw(target));
  return all;
}

std::string doubt_about_kafka(const topology::event_target& target, std::uint32_t library_version) {
  constexpr std::uint32_t scram_corrected = 0x02060100;
  if (target.protocol != topology::event_target::kind::kafka || target.user.empty() ||
      !target.sasl_mechanism.starts_with("SCRAM") || library_version >= scram_corrected)
    return {};
  return fmt::format(
      "target {} uses {}, but librdkafka {}.{}.{} cannot sign in to Kafka 4 with SCRAM; install "
      "librdkafka 2.6.1 or later, or use PLAIN or a client certificate with TLS",
      target.name, target.sasl_mechanism, library_version >> 24U, (library_version >> 16U) & 0xFFU,
      (library_version >> 8U) & 0xFFU);
}

std::string doubt_about(const topology::event_target& target) {
  if (auto doubt = doubt_about_kafka(target, rd_kafka_version()); !doubt.empty()) return doubt;
  if (!certificate_flaw(target).empty()) return {};  // flaws_of reports it
  const auto ending = certificate_flaw(target, std::chrono::seconds(std::time(nullptr)));
  return ending.empty() ? "" : fmt::format("target {}: {}", target.name, ending);
}

}  // namespace dunlin::outlets
