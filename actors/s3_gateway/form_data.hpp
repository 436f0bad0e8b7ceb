/// FORM DATA: a browser's upload (multipart/form-data, RFC 7578) as S3 reads it: small fields, then
/// the field "file", of any length; what follows that counts for nothing. Pure: bytes are fed as
/// they come.
#pragma once

#include "actors/s3_gateway/target.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::s3 {

inline constexpr std::size_t form_fields_bytes_max = 20 * 1024;

struct form_fields {
  /// Names in lower case, each once; ${filename} is replaced.
  std::vector<parameter> all;

  const std::string* find(std::string_view name) const;
  std::string value(std::string_view name) const;  ///< empty if absent
};

class form_decoder {
public:
  /// Throws PreconditionFailed, as S3 does, for what is no such form; MalformedPOSTRequest.
  explicit form_decoder(std::string_view content_type);

  void feed(std::string_view bytes);

  /// None: more must be fed. Throws MalformedPOSTRequest, MaxPostPreDataLengthExceededError, and
  /// InvalidArgument if the form ends without a file.
  std::optional<form_fields> take_fields();

  /// After the fields: `size` bytes of the file, fewer only at its end. None: more must be fed.
  std::optional<std::string> take_file(std::size_t size);

private:
  std::string delimiter_;
  std::string held_ = "\r\n";  ///< the first delimiter has no line before it
};

}  // namespace dunlin::s3
