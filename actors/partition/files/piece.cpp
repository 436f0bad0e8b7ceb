#include "actors/partition/files/piece.hpp"

#include <boost/iterator/counting_iterator.hpp>

namespace dunlin::files {

piece::piece(const machine::module_reader& stored)
    : stored_(stored), addressed_(shard_with_key(stored.key())) {
  using counter = boost::counting_iterator<std::uint32_t>;
  const auto is_here = [&](std::uint32_t shard) { return stored.owns(shard_key(shard)); };
  if (stored.bucket_id().empty()) return;  // the sessions in the root partition
  if (addressed_ > 0 && !is_here(0))
    first_ = *std::partition_point(counter(0), counter(addressed_), std::not_fn(is_here));
  if (!is_here(shard_count - 1))
    end_ = *std::partition_point(counter(addressed_), counter(shard_count), is_here);
}

Piece piece::described() const {
  Piece made;
  made.set_first(first_);
  made.set_end(end_);
  made.set_tick(stored_.tick());
  made.set_time_ms(stored_.now_ms());
  return made;
}

const machine::module_reader& piece::rows(std::uint32_t shard) const {
  if (shard == addressed_) return stored_;
  if (!others_.contains(shard)) others_.emplace(shard, stored_.beside(shard_key(shard)));
  return others_.at(shard);
}

void piece::perform(std::uint32_t shard, Read& read) const {
  const auto where = static_cast<table>(read.table());
  read.clear_rows();
  if (read.rows_max() == 0) {
    if (const auto found = rows(shard).get(where, read.prefix()))
      read.add_rows()->set_payload(found->payload());
    return;
  }
  const auto first = read.prefix() + read.from();
  rows(shard).scan_prefix(where, read.prefix(), first, [&](auto suffix, const auto& record) {
    auto& found = *read.add_rows();
    found.set_suffix(std::string(suffix.substr(read.prefix().size())));
    found.set_payload(record.payload());
    return std::cmp_less(read.rows_size(), read.rows_max());
  });
}

std::vector<Intent> piece::intents(std::uint32_t shard) const {
  std::vector<Intent> all;
  rows(shard).scan(tables::intents, "", [&](auto, const auto& record) {
    all.push_back(machine::context::parse<Intent>(record.payload()));
    return true;
  });
  return all;
}

std::uint32_t piece::next_with_rows(table where, std::uint32_t shard) const {
  const auto key = shard < end_ ? stored_.first_key(where, shard_key(shard)) : std::nullopt;
  return key ? std::clamp(shard_with_key(*key), shard, end_) : end_;
}

}  // namespace dunlin::files
