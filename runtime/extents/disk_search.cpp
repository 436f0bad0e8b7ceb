#include "runtime/extents/disk_search.hpp"

namespace dunlin::extents {

disk_search::disk_search(const disk_pool* pool, std::string page)
    : pool_{pool}, page_{std::move(page)} {
  if (pool_ != nullptr)
    begin();
  else
    left_ = {0};
}

void disk_search::begin() {
  do {
    moves_ = pool_->moves_of(page_);
    failure_ = pool_->is_opening() ? ec::unavailable : ec::not_found;
    left_ = pool_->candidates(page_);
  } while (moves_ != pool_->moves_of(page_));
}

std::optional<std::size_t> disk_search::disk() const {
  if (left_.empty()) return std::nullopt;
  return left_.front();
}

void disk_search::on_failure(ec why) {
  if (why != ec::not_found) failure_ = why;
  left_.erase(left_.begin());
  if (left_.empty() && pool_ != nullptr && moves_ != pool_->moves_of(page_)) begin();
}

}  // namespace dunlin::extents
