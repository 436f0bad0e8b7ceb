/// The source of a copy, when it lies in another region. That region gets the client's own request
/// for each piece, so it checks the signature, the rights and the conditions itself.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "messages/dunlin/v1/region.pb.h"

namespace dunlin::s3 {

class remote_source {
public:
  static constexpr std::size_t piece_bytes = 4U << 20U;

  remote_source(context& c, std::string region);

  /// Fetches the next piece. Throws what the other region has refused, and 503 if the source has
  /// changed.
  task<void> fetch();
  const v1::CopyPiece& piece() const { return piece_; }
  bool done() const { return read_.offset() == piece_.length(); }
  /// Returns 1 to `size` bytes, unless done().
  task<std::string> next(std::size_t size);

private:
  context& c_;
  std::string region_;
  v1::CopyRead read_;
  v1::CopyPiece piece_;
  std::size_t used_ = 0;  ///< of the piece's data
};

/// Returns nothing unless another region has sent the request in order to read its source.
std::optional<v1::CopyRead> copy_read_of(const http::request& request);

v1::CopyPiece::Refusal to_refusal(const failure& what);
failure to_failure(const v1::CopyPiece::Refusal& said);

}  // namespace dunlin::s3
