/// RELEASE: the names of the objects and files of one installation of tools/chart.
#pragma once

#include <string>

namespace dunlin::kubernetes {

struct release {
  std::string name;  ///< of the StatefulSet and of the cluster
  std::string root = "/etc/dunlin";
  std::string account = "/var/run/secrets/kubernetes.io/serviceaccount";

  std::string pod(std::size_t ordinal) const { return name + "-" + std::to_string(ordinal); }

  /// The controller creates this Secret and these two ConfigMaps.
  std::string keys() const { return name + "-keys"; }
  std::string topology() const { return name + "-topology"; }
  std::string founding() const { return name + "-founding"; }

  std::string topology_file() const { return root + "/topology/cluster.toml"; }
  /// This is `cluster.folder`.
  std::string secrets_folder() const { return root + "/secrets"; }
  /// The controller finds the keys of the existing Secrets here.
  std::string given_folder() const { return root + "/given"; }
  /// The init container finds ca/certificate.pem and ca/key.pem here.
  std::string authority_folder() const { return root + "/authority"; }
};

}  // namespace dunlin::kubernetes
