/// SHOWN CERTIFICATE: whether the files that a server shows to its clients can be used, and for how
/// long.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::crypto {

/// The keys of the topology file that name the two files.
struct certificate_keys {
  std::string certificate = "s3.certificate", key = "s3.key";
};

/// Returns why the pair cannot be used. `section` is that of the keys in the topology file.
std::optional<std::string> certificate_flaw(const std::string& section,
                                            const std::string& certificate_file,
                                            const std::string& key_file);

/// What is wrong or soon will be, with file and mend; none: nothing. `now`: time since
/// 1970.
std::optional<std::string> certificate_trouble(const std::string& certificate_file,
                                               const std::string& key_file,
                                               std::chrono::seconds now,
                                               const certificate_keys& keys = {});

/// Returns the first of the names or addresses that the certificate covers. If it covers none, that
/// is the first of its own names without a wildcard.
std::optional<std::string> covered_host(const std::string& certificate_file,
                                        const std::vector<std::string>& hosts);

}  // namespace dunlin::crypto
