#include "actors/partition/damage/contents.hpp"

#include "actors/partition/files/rows.hpp"
#include "actors/partition/machine/row_seek.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/classes/policy.hpp"

namespace dunlin::damage {
namespace {

using machine::context;

class content_lister {
public:
  content_lister(const machine::module_reader& rows, const Cursor& from, ListReply& reply)
      : rows_(rows),
        at_(rows.partition()),
        end_(at_.next_key(rows.bucket_id())),
        reply_(reply),
        next_(*reply.mutable_cursor() = from) {}

  /// A walk visits the versions in all partitions of the bucket, and then the files.
  void list_all() {
    const auto in_files = next_.in_files();
    if (in_files && next_.suffix().size() > 8)
      resumed_ = keys::read_number(std::string_view(next_.suffix()).substr(1, 8));
    if (!(in_files ? add_cells(0) : add_versions())) return;
    if (end_.empty() && in_files) return reply_.clear_cursor();
    next_.Clear();
    next_.set_key(end_);
    next_.set_in_files(in_files || end_.empty());
  }

  void list_version(const Target& of) {
    const auto found = machine::find_at(at_, {rows_.bucket_id(), of.key()}, of.place());
    if (!found || add_version(found->record)) reply_.clear_cursor();
  }

  void list_file(std::uint64_t inode) {
    if (next_.suffix().empty()) next_.set_suffix(cell_prefix() + keys::number(inode));
    if (!begin_file(inode, false) || add_cells(inode)) reply_.clear_cursor();
  }

private:
  static constexpr std::size_t rows_max = 256;
  static const std::string& cell_prefix() { return files::rows::cell.suffix; }

  bool is_full() const { return visited_ >= rows_max || bytes_ >= machine::reply_bytes_max / 2; }

  std::optional<std::string> seek(table where) {
    auto value = machine::seek_row(at_, where, rows_.bucket_id(), next_);
    ++visited_;
    return end_.empty() || next_.key() < end_ ? std::move(value) : std::nullopt;
  }

  void add_span(const v1::Layout& pages, std::uint64_t offset, std::uint64_t length) {
    if (pages.runs().empty()) return;
    auto& spans = *reply_.mutable_contents()->rbegin()->mutable_spans();
    if (!spans.empty()) {
      auto& last = *spans.rbegin();
      if (last.offset() + last.length() == offset &&
          last.layout().runs(0).first_page() == pages.runs(0).first_page())
        return last.set_length(last.length() + length);
    }
    auto& added = *spans.Add();
    *added.mutable_layout() = pages;
    added.set_offset(offset);
    added.set_length(length);
    bytes_ += added.ByteSizeLong();
  }

  /// This and the next two return false if the page ends before their rows do.
  bool add_versions() {
    for (; !is_full(); next_.mutable_suffix()->push_back('\0')) {
      const auto value = seek(table::objects);
      if (!value) return true;
      if (!add_version(context::parse<v1::ObjectRecord>(*value))) return false;
    }
    return false;
  }

  bool add_version(const v1::ObjectRecord& record) {
    if (record.layout().runs().empty() && record.parts().empty()) return true;
    auto& added = *reply_.add_contents();
    added.mutable_target()->set_bucket_id(rows_.bucket_id());
    added.mutable_target()->set_key(next_.key());
    added.mutable_target()->set_place(machine::place_of(record));
    added.set_version(record.version());
    added.set_size(record.size());
    added.set_continued(next_.part() != 0);
    bytes_ += added.ByteSizeLong();
    add_span(record.layout(), 0, classes::bytes_in(record.layout()));
    for (const auto number : record.parts()) {
      if (number <= next_.part()) continue;
      const auto upload = keys::upload(rows_.bucket_id(), next_.key(), record.upload_id());
      if (const auto part = at_.get<v1::PartRecord>(table::parts, keys::part(upload, number)))
        add_span(part->layout(), 0, classes::bytes_in(part->layout()));
      next_.set_part(number);
      ++visited_;
      if (is_full()) return false;
    }
    return true;
  }

  /// With `only`, it stays within that file.
  bool add_cells(std::uint64_t only) {
    while (!is_full()) {
      const auto value = seek(files::tables::maps);
      if (!value) return true;
      const std::string_view suffix = next_.suffix();
      const auto is_cell = suffix.starts_with(cell_prefix());
      const auto inode = is_cell ? keys::read_number(suffix.substr(1, 8)) : 0;
      if (only != 0 && inode != only) return true;
      if (!is_cell) {
        if (suffix > cell_prefix()) next_.mutable_key()->push_back('\0');
        next_.set_suffix(cell_prefix());
        continue;
      }
      const auto index = keys::read_number(suffix.substr(9, 8));
      if (inode != file_.number()) begin_file(inode, inode == resumed_);
      if (index * files::cell_bytes < file_.size())
        add_cell(context::parse<v1::ModuleRecord>(*value), index);
      next_.mutable_suffix()->push_back('\0');
    }
    return false;
  }

  /// Returns false if there is no such file. A draft is not one yet.
  bool begin_file(std::uint64_t inode, bool is_continued) {
    const auto row = in_shard(inode).get(files::tables::inodes, keys::number(inode));
    file_ = row ? context::parse<files::Inode>(row->payload()) : files::Inode();
    file_.set_number(inode);
    if (file_.draft()) file_.clear_size();
    if (!row || file_.draft()) return false;
    auto& added = *reply_.add_contents();
    added.mutable_target()->set_bucket_id(rows_.bucket_id());
    added.mutable_target()->set_inode(inode);
    added.set_size(file_.size());
    added.set_continued(is_continued);
    added.set_linked(file_.links() > 0);
    if (!file_.names().empty()) {
      added.set_name(file_.names(0).name());
      added.set_directory(file_.names(0).directory());
    }
    bytes_ += added.ByteSizeLong();
    return true;
  }

  /// A read of the whole cell needs all slices from the last one that covers it.
  void add_cell(const v1::ModuleRecord& row, std::uint64_t index) {
    const auto cell = context::parse<files::Cell>(row.payload());
    const auto end = std::min(files::cell_bytes, file_.size() - (index * files::cell_bytes));
    auto one = cell.slices().begin();
    for (auto above = one; above != cell.slices().end(); ++above)
      if (above->offset() == 0 && above->length() >= end) one = above;
    for (; one != cell.slices().end(); ++one) {
      if ((one->segment() & files::paged_bit) == 0 || one->offset() >= end) continue;
      if (const auto segment =
              in_shard(file_.number()).get(files::tables::segments, keys::number(one->segment())))
        add_span(segment->pages(), one->segment_offset(),
                 std::min<std::uint64_t>(one->length(), end - one->offset()));
    }
  }

  machine::module_reader in_shard(std::uint64_t inode) const {
    return rows_.beside(files::shard_key(files::shard_of(inode)));
  }

  const machine::module_reader& rows_;
  const context& at_;
  const std::string end_;  ///< the bucket's first key in the next partition
  ListReply& reply_;
  Cursor& next_;
  files::Inode file_;
  std::uint64_t resumed_ = 0;  ///< the file in which the previous page has ended
  std::size_t visited_ = 0, bytes_ = 0;
};

}  // namespace

void list_contents(const machine::module_reader& rows, const ListQuery::Walk& walk,
                   ListReply& reply) {
  content_lister lister(rows, walk.from(), reply);
  if (!walk.has_only())
    lister.list_all();
  else if (walk.only().inode() != 0)
    lister.list_file(walk.only().inode());
  else
    lister.list_version(walk.only());
}

}  // namespace dunlin::damage
