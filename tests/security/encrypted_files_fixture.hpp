/// A virtual cluster with the mounted file bucket "home", and the steps that its tests share.
#pragma once

#include "apps/backup/file_buckets.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/backup/taking.hpp"
#include "messages/kms/desk.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/files/plain_text.hpp"
#include "tests/trials/regions/standby_world.hpp"

namespace dunlin::testkit {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

inline const std::string sse_header = "x-amz-server-side-encryption";

class EncryptedFiles : public Files {
protected:
  virtual_cluster::answer encrypt(const std::string& bucket = "home",
                                  const std::string& kms_key = {}) {
    return cluster.call("a1", "PUT", "/" + bucket, "encryption=",
                        encryption_configuration(kms_key.empty() ? "AES256" : "aws:kms", kms_key));
  }
  std::string get(const std::string& path) { return cluster.call("a2", "GET", path).body; }
  std::string encryption_of(const std::string& path) {
    return header_of(cluster.call("a2", "HEAD", path), sse_header);
  }
  v1::BucketRecord record_of(const std::string& name) {
    v1::BucketRecord made;
    made.ParseFromString(cluster.state(cluster.leader_of(0), 0)->get(table::buckets, name).value());
    return made;
  }

  /// Writes to the file, and to its model.
  void write(const nfs::remote_file& file, std::string& model, std::size_t offset,
             std::size_t length) {
    const auto bytes = marked_bytes(++writes_, length);
    model.resize(std::max(model.size(), offset + length));
    model.replace(offset, length, bytes);
    run(client.write(file, offset, bytes));
  }
  std::string read_all(const nfs::remote_file& file) {
    std::string all;
    for (auto more = true; more;) {
      const auto bytes = run(client.read(file, all.size(), 300'001));
      all += bytes;
      more = !bytes.empty();
    }
    return all;
  }

  /// Returns the query that names the upload.
  std::string begin_upload(const std::string& path) {
    const auto said = cluster.call("a1", "POST", path, "uploads=");
    return "uploadId=" + said.body.substr(said.body.find("<UploadId>") + 10, 32);
  }
  virtual_cluster::answer finish_upload(const std::string& path, const std::string& upload,
                                        const std::vector<std::string>& parts) {
    std::string list;
    for (std::size_t number = 0; const auto& part : parts) {
      auto said =
          cluster.call("a2", "PUT", path, fmt::format("partNumber={}&{}", ++number, upload), part);
      if (said.status != 200) return said;
      list += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                          header_of(said, "ETag"));
    }
    return cluster.call("a1", "POST", path, upload,
                        "<CompleteMultipartUpload>" + list + "</CompleteMultipartUpload>");
  }

private:
  std::uint64_t writes_ = 0;
};

}  // namespace dunlin::testkit
