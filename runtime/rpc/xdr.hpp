/// XDR (RFC 4506) over strings. The reader allocates nothing, whatever lengths its input claims.
#pragma once

#include <boost/endian/conversion.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace dunlin::rpc {

/// Is thrown for input that ends early or exceeds a bound.
struct bad_xdr {};

class reader {
public:
  explicit reader(std::string_view bytes) : rest_(bytes) {}

  std::string_view fixed(std::size_t size) {
    const auto padded = size + (-size & 3U);
    if (padded > rest_.size()) throw bad_xdr{};
    const auto bytes = rest_.substr(0, size);
    rest_.remove_prefix(padded);
    return bytes;
  }
  std::uint32_t u32(std::uint32_t most = UINT32_MAX) {
    const auto value =
        boost::endian::load_big_u32(reinterpret_cast<const unsigned char*>(fixed(4).data()));
    if (value > most) throw bad_xdr{};
    return value;
  }
  std::uint64_t u64() {
    const std::uint64_t high = u32();
    return high << 32U | u32();
  }
  bool flag() { return u32(1) == 1; }
  std::string_view opaque(std::uint32_t most = UINT32_MAX) { return fixed(u32(most)); }
  std::string text(std::uint32_t most = UINT32_MAX) { return std::string(opaque(most)); }
  std::size_t left() const { return rest_.size(); }

private:
  std::string_view rest_;
};

struct writer {
  writer& u32(std::uint32_t value) {
    bytes.append(4, '\0');
    set_u32(bytes.size() - 4, value);
    return *this;
  }
  writer& u64(std::uint64_t value) { return u32(value >> 32U).u32(value & UINT32_MAX); }
  writer& flag(bool value) { return u32(value ? 1 : 0); }
  writer& fixed(std::string_view value) {
    bytes.append(value).append(-value.size() & 3U, '\0');
    return *this;
  }
  writer& opaque(std::string_view value) { return u32(value.size()).fixed(value); }
  void set_u32(std::size_t position, std::uint32_t value) {
    boost::endian::store_big_u32(reinterpret_cast<unsigned char*>(&bytes[position]), value);
  }

  std::string bytes;
};

}  // namespace dunlin::rpc
