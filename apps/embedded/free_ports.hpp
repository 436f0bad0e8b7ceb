#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace dunlin::embedded {

/// Different TCP ports of 127.0.0.1 on which nobody listened just now. While this object lives, no
/// other one chooses them, in this process or another. That covers the time before a node binds
/// them, and while it is stopped. A program that knows nothing of these claims can still take one.
class free_ports {
public:
  /// Throws if the machine has too few.
  explicit free_ports(std::size_t count);
  free_ports(const free_ports&) = delete;
  free_ports& operator=(const free_ports&) = delete;
  ~free_ports();

  const std::vector<std::uint16_t>& numbers() const { return numbers_; }

private:
  free_ports() = default;

  std::vector<std::uint16_t> numbers_;
  std::vector<int> claims_;
};

}  // namespace dunlin::embedded
