#include "actors/partition/classes/walk.hpp"

#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/row_seek.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/files/protocol.hpp"

namespace dunlin::classes {
namespace {

using namespace machine;

class holding_lister {
public:
  holding_lister(const context& at, const std::string& bucket_id, PageReply& reply)
      : at_(at), bucket_id_(bucket_id), reply_(reply) {}

  void list(const WalkCursor& from) {
    auto& next = *reply_.mutable_next() = from;
    const auto where = from.in_segments() ? table{files::segment_table} : table::objects;
    const auto end = at_.next_key(bucket_id_);
    for (;; next.mutable_suffix()->push_back('\0')) {
      if (is_full()) return;
      const auto value = seek_row(at_, where, bucket_id_, next);
      if (!value || (!end.empty() && next.key() >= end)) break;
      ++rows_;
      bytes_ += value->size();
      if (from.in_segments())
        add_segment(next, context::parse<v1::ModuleRecord>(*value));
      else if (!add_version(next, context::parse<v1::ObjectRecord>(*value)))
        return;
    }
    if (end.empty() && from.in_segments()) return reply_.clear_next();
    next.Clear();
    next.set_key(end);
    next.set_in_segments(from.in_segments() || end.empty());
  }

private:
  bool is_full() const { return rows_ >= items_max / 2 || bytes_ >= reply_bytes_max / 2; }

  void add(Holding one, const v1::Layout& pages) {
    if (pages.runs().empty()) return;
    *one.mutable_layout() = pages;
    bytes_ += one.ByteSizeLong();
    *reply_.add_holdings() = std::move(one);
  }

  void add_segment(const WalkCursor& row, const v1::ModuleRecord& record) {
    const auto segment = context::parse<files::Segment>(record.payload());
    reply_.set_bytes_in_rows(reply_.bytes_in_rows() + segment.body().bytes().size());
    Holding one;
    *one.mutable_item() = owner_of_row(files::segment_table, bucket_id_, row.key(), row.suffix());
    one.set_storage_class(segment.storage_class());
    add(std::move(one), record.pages());
  }

  /// Returns false if the page ends among its parts.
  bool add_version(WalkCursor& row, const v1::ObjectRecord& record) {
    if (record.has_body()) reply_.set_bytes_in_rows(reply_.bytes_in_rows() + record.size());
    Holding one;
    *one.mutable_item() = item_of(bucket_id_, row.key(), record.upload_id());
    one.set_place(place_of(record));
    one.set_storage_class(record.storage_class());
    add(one, record.layout());
    for (const auto number : record.parts()) {
      if (number <= row.part()) continue;
      const auto upload = keys::upload(bucket_id_, row.key(), record.upload_id());
      one.set_part(number);
      row.set_part(number);
      if (const auto part = at_.get<v1::PartRecord>(table::parts, keys::part(upload, number)))
        add(one, part->layout());
      ++rows_;
      if (is_full()) return false;
    }
    return true;
  }

  const context& at_;
  const std::string& bucket_id_;
  PageReply& reply_;
  std::size_t rows_ = 0, bytes_ = 0;
};

}  // namespace

void list_holdings(const machine::context& at, const std::string& bucket_id, const WalkCursor& from,
                   PageReply& reply) {
  holding_lister(at, bucket_id, reply).list(from);
}

}  // namespace dunlin::classes
