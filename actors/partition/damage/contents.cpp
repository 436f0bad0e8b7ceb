#include "actors/partition/damage/contents.hpp"

#include "actors/partition/files/rows.hpp"
#include "actors/partition/machine/row_seek.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/files/visible_parts.hpp"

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

  /// A walk visits the versions in all partitions of the bucket, then the files, and then what
  /// only snapshots have.
  void list_all() {
    const auto in_files = next_.in_files();
    auto stage = in_files ? next_.part() : 0;
    if (in_files && stage == 0 && rows_.first_key(files::tables::former_rows, ""))
      stage = before_snapshots;
    const auto is_through = list_stage(in_files, stage);
    if (is_through) {
      if (end_.empty() && in_files && stage != before_snapshots) return reply_.clear_cursor();
      if (end_.empty() && in_files) stage = in_snapshots;
      next_.Clear();
      next_.set_key(end_);
      next_.set_in_files(in_files || end_.empty());
    }
    if (in_files) next_.set_part(stage);
  }

  void list_version(const Target& of) {
    const auto found = machine::find_at(at_, {rows_.bucket_id(), of.key()}, of.place());
    if (!found || add_version(found->record)) reply_.clear_cursor();
  }

  void list_file(std::uint64_t inode) {
    if (next_.suffix().empty()) next_.set_suffix(cell_prefix() + keys::number(inode));
    if (!begin_file(inode, false) || add_cells(inode)) reply_.clear_cursor();
  }

  /// Lists the cells that the snapshot does not share with the live file.
  void list_former_file(std::uint64_t inode, std::uint64_t snapshot) {
    if (next_.suffix().empty()) next_.set_suffix(former_cell_prefix(keys::number(inode)));
    const auto list = files::epoch_list_in(in_shard(inode));
    if (!std::ranges::binary_search(list.ids(), snapshot) || !begin_file(inode, false, snapshot) ||
        add_former_cells(inode, snapshot))
      reply_.clear_cursor();
  }

private:
  /// Cursor.part has these among files, because a root partition of an earlier release stores it.
  static constexpr std::uint32_t before_snapshots = 1, in_snapshots = 2;
  static constexpr std::size_t rows_max = 256;
  static std::string former_cell_prefix(const std::string& inode = {}) {
    return files::former_name::start(files::tables::maps, cell_prefix() + inode);
  }
  static const std::string& cell_prefix() { return files::rows::cell.suffix; }

  bool is_full() const { return visited_ >= rows_max || bytes_ >= machine::reply_bytes_max / 2; }

  bool list_stage(bool in_files, std::uint32_t stage) {
    if (!in_files) return add_versions();
    if (stage == in_snapshots) return add_former_cells(0, 0);
    if (next_.suffix().size() > 8)
      resumed_ = keys::read_number(std::string_view(next_.suffix()).substr(1, 8));
    return add_cells(0);
  }

  std::optional<std::string> seek(table where) {
    auto value = machine::seek_row(at_, where, rows_.bucket_id(), next_);
    ++visited_;
    return end_.empty() || next_.key() < end_ ? std::move(value) : std::nullopt;
  }

  void add_span(const v1::Layout& pages, std::uint64_t offset, std::uint64_t length) {
    if (pages.runs().empty()) return;
    auto& spans = *content_->mutable_spans();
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
    auto& added = *(content_ = reply_.add_contents());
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

  /// Without `snapshot`, each cell counts for the newest snapshot that has it.
  bool add_former_cells(std::uint64_t only, std::uint64_t snapshot) {
    const auto prefix = former_cell_prefix(only != 0 ? keys::number(only) : "");
    while (!is_full()) {
      const auto value = seek(files::tables::former_rows);
      if (!value || (only != 0 && !next_.suffix().starts_with(prefix))) return true;
      if (!next_.suffix().starts_with(prefix)) {
        if (next_.suffix() > prefix) next_.mutable_key()->push_back('\0');
        next_.set_suffix(prefix);
        continue;
      }
      const auto name = files::former_name::of(next_.suffix());
      if (name.existed) add_former_cell(name, context::parse<v1::ModuleRecord>(*value), snapshot);
      next_.mutable_suffix()->push_back('\0');
    }
    return false;
  }

  void add_former_cell(const files::former_name& name, const v1::ModuleRecord& row,
                       std::uint64_t snapshot) {
    const auto inode = keys::read_number(name.suffix.substr(1, 8));
    const auto index = keys::read_number(name.suffix.substr(9, 8));
    const auto shard = in_shard(inode);
    if (snapshot == 0) {
      const auto list = files::epoch_list_in(shard);
      snapshot = list.ids(files::position_up_to(list, name.epoch));
    }
    const auto seen = files::former_rows_from(shard, name.where, name.suffix, snapshot);
    if (snapshot == 0 || seen.empty() || seen[0].name.epoch != name.epoch) return;
    if (const auto known = begun_.find({inode, snapshot}); known != begun_.end())
      std::tie(file_, content_) = known->second;
    else
      begin_file(inode, true, snapshot);
    if (file_.links() > 0 && index * files::cell_bytes < file_.size()) add_cell(row, index);
  }

  /// Returns false if there is no such file. A draft is not one yet.
  bool begin_file(std::uint64_t inode, bool is_continued, std::uint64_t snapshot = 0) {
    const auto shard = in_shard(inode);
    const auto number = keys::number(inode);
    const auto row =
        snapshot == 0 ? shard.get(files::tables::inodes, number)
                      : files::snapshot_reader{shard, snapshot}.get(files::tables::inodes, number);
    file_ = row ? context::parse<files::Inode>(row->payload()) : files::Inode();
    file_.set_number(inode);
    if (file_.draft()) file_.clear_size();
    if (!row || file_.draft()) return false;
    auto& added = *(content_ = reply_.add_contents());
    if (snapshot != 0) begun_[{inode, snapshot}] = {file_, content_};
    added.mutable_target()->set_bucket_id(rows_.bucket_id());
    added.mutable_target()->set_inode(inode);
    added.mutable_target()->set_place(snapshot);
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

  /// A read of the whole cell needs each segment from its first visible byte to its last.
  void add_cell(const v1::ModuleRecord& row, std::uint64_t index) {
    const auto cell = context::parse<files::Cell>(row.payload());
    std::map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> needed;  // by segment
    files::for_each_visible(
        cell.slices(), 0, std::min(files::cell_bytes, file_.size() - (index * files::cell_bytes)),
        [&](const files::Cell::Slice& one, std::uint64_t begin, std::uint64_t end) {
          const auto first = one.segment_offset() + begin - one.offset();
          auto& range = needed.try_emplace(one.segment(), first, first).first->second;
          range = {std::min(range.first, first), std::max(range.second, first + end - begin)};
        });
    for (const auto& one : cell.slices()) {
      const auto range = needed.extract(one.segment());
      if (!range || (one.segment() & files::paged_bit) == 0) continue;
      if (const auto segment =
              in_shard(file_.number()).get(files::tables::segments, keys::number(one.segment())))
        add_span(segment->pages(), range.mapped().first,
                 range.mapped().second - range.mapped().first);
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
  Content* content_ = nullptr;  ///< gets the spans
  /// The former cells of a file alternate between its snapshots.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::pair<files::Inode, Content*>> begun_;
  std::uint64_t resumed_ = 0;  ///< the file in which the previous page has ended
  std::size_t visited_ = 0, bytes_ = 0;
};

}  // namespace

void list_contents(const machine::module_reader& rows, const ListQuery::Walk& walk,
                   ListReply& reply) {
  content_lister lister(rows, walk.from(), reply);
  if (!walk.has_only())
    lister.list_all();
  else if (walk.only().inode() != 0 && walk.only().place() != 0)
    lister.list_former_file(walk.only().inode(), walk.only().place());
  else if (walk.only().inode() != 0)
    lister.list_file(walk.only().inode());
  else
    lister.list_version(walk.only());
}

}  // namespace dunlin::damage
