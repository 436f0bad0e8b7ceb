/// SURROUNDINGS of whoever takes or restores a backup: a process, or a simulation.
#pragma once

#include "apps/backup/progress.hpp"
#include "messages/dunlin/v1/backup.pb.h"
#include "messages/vocabulary.hpp"

#include <chrono>
#include <string>

namespace dunlin::backup {

/// Thread safe, where `jobs` is more than 0.
class surroundings {
public:
  virtual ~surroundings() = default;

  /// Waits for the answer of any porter. Throws where asking again cannot help.
  virtual result<v1::PorterAnswer> call(const v1::PorterCall& what) = 0;
  virtual void pause(std::chrono::milliseconds span) = 0;
  virtual std::int64_t now_ms() = 0;
  virtual std::string random_bytes(std::size_t size) = 0;
  /// For people: what is waited for, passed over or found damaged.
  virtual void tell(const std::string& sentence) = 0;
  /// Threads that carry pieces; 0: the caller does.
  virtual std::size_t jobs() const = 0;
  /// Throws if somebody wants the work to end.
  virtual void heed() = 0;
  /// Returns null if no progress is shown. The work is then not counted in advance.
  virtual progress* meter() { return nullptr; }

  void advance(std::uint64_t versions, std::uint64_t bytes) {
    if (auto* shown = meter()) shown->advance(versions, bytes);
  }
};

}  // namespace dunlin::backup
