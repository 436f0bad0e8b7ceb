#include "actors/s3_gateway/hashing/body_digest.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/services.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

task<void> body_digest::add(services& world, buffer piece) {
  if (handed_ && !handed_->answer) {
    async<bool> answered{[this](async<bool>::resume wake) { handed_->wake = std::move(wake); }};
    co_await answered;
  }
  if (handed_) {
    const auto& answer = *handed_->answer;
    if (!answer) throw error_of(answer.error());
    digest_ = *answer;
    handed_ = nullptr;
  }
  if (piece->size() < std::min(handed_piece_bytes_min, world.options().piece_bytes)) {
    digest_.update(*piece);
    co_return;
  }
  handed_ = std::make_shared<handed_piece>();
  world.hash(digest_, std::move(piece), [handed = handed_](result<crypto::lane_digest> answer) {
    handed->answer = answer;
    if (const auto wake = std::exchange(handed->wake, nullptr)) wake(true);
  });
}

std::string body_digest::finish() {
  DUNLIN_ASSERT(handed_ == nullptr);
  return digest_.finish();
}

}  // namespace dunlin::s3
