#include "actors/s3_gateway/digests.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"

namespace dunlin::s3 {

void content_digests::expect_md5(const http::request& request) {
  const auto* header = find_header(request, "content-md5");
  if (!header) return;
  auto raw = crypto::from_base64(trimmed(*header));
  if (!raw || raw->size() != 16) throw error("InvalidDigest");
  wanted_md5_ = std::move(*raw);
}

void content_digests::expect_checksum(const http::request& request) {
  wanted_ = checksum_in(request);
  if (wanted_) compute(wanted_->algorithm());
  if (const auto* trailer = find_header(request, "x-amz-trailer")) {
    if (wanted_)
      throw error("InvalidRequest", "Send a checksum as header or as trailer, not both.");
    for (const auto kind : checksum_kinds())
      if (lower(trimmed(*trailer)) == checksum_header(kind)) compute(kind);
    if (!kind_)
      throw error("InvalidRequest",
                  "x-amz-trailer names no checksum that is verified here: " + *trailer);
    trails_ = true;
  }
  const auto* algorithm = find_header(request, "x-amz-sdk-checksum-algorithm");
  if (algorithm && kind_ && checksum_named(trimmed(*algorithm)) != kind_)
    throw error("BadDigest",
                "x-amz-sdk-checksum-algorithm names another checksum than the one that was sent.");
  if (algorithm && !kind_)
    throw error("InvalidRequest",
                "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or "
                "x-amz-trailer headers were found.");
}

void content_digests::compute(checksum_kind kind) {
  if (kind_ && kind_ != kind)
    throw error("InvalidRequest", "The upload was begun with another checksum: send " +
                                      checksum_header(kind) + ", or none.");
  kind_ = kind;
  if (kind == v1::Checksum::SHA256)
    sha256_.emplace(crypto::lane_algorithm::sha256);
  else
    running_.emplace(kind);
}

task<void> content_digests::add(services& world, buffer piece) {
  co_await md5_.add(world, piece);
  if (sha256_) co_await sha256_->add(world, piece);
  if (running_) running_->update(*piece);
}

void content_digests::take_trailer(const std::optional<http::header>& trailer) {
  if (trails_ != trailer.has_value() || (trailer && trailer->name != checksum_header(*kind_)))
    throw error("MalformedTrailerError");
  if (trailer) wanted_ = read_checksum(*kind_, trailer->value);
}

void content_digests::prove() {
  const auto md5 = md5_.finish();
  if (wanted_md5_ && md5 != *wanted_md5_) {
    auto bad = error("BadDigest");
    bad.details = {{"ExpectedDigest", crypto::base64(*wanted_md5_)},
                   {"CalculatedDigest", crypto::base64(md5)}};
    throw bad;
  }
  etag_ = crypto::hex(md5);
  if (running_) checksum_ = running_->finish();
  if (sha256_) {
    checksum_.emplace().set_algorithm(v1::Checksum::SHA256);
    checksum_->set_value(sha256_->finish());
  }
  if (wanted_ && (wanted_->composite() || wanted_->value() != checksum_->value()))
    throw error("BadDigest", "The checksum you specified did not match the calculated checksum.");
}

}  // namespace dunlin::s3
