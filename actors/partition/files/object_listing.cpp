// An S3 listing of the tree. A depth-first walk by name visits the keys in their order.
#include "actors/partition/files/operations.hpp"
#include "actors/partition/machine/commands.hpp"

#include <boost/locale/utf.hpp>

namespace dunlin::files {

namespace {

constexpr std::size_t visited_entries_max = 5000, skipped_entries_max = 32;
/// The rows that a page has used travel from partition to partition.
constexpr std::size_t carried_bytes_max = 256U << 10U;

bool is_utf8(std::string_view text) {
  namespace utf = boost::locale::utf;
  for (auto next = text.begin(); next != text.end();)
    if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(next, text.end()))) return false;
  return true;
}

class tree_lister {
public:
  tree_lister(const view& in, const v1::ListObjects& wish, v1::QueryReply& reply)
      : in_(in),
        wish_(wish),
        reply_(reply),
        from_(std::max(wish.prefix(), std::max(wish.after(), wish.resume_after()) + '\0')),
        left_(std::min(wish.items_max(), machine::items_max)) {}

  void list_page(const std::string& top) {
    from_ = std::max(from_, top);
    rows_.attempt([&] { walk(root_inode, top, 0); });
    rows_.finish();
  }

private:
  /// `moved_ms` is the last rename of a directory in the path.
  void walk(std::uint64_t directory, const std::string& path, std::int64_t moved_ms) {
    std::optional<name_cursor> entries;
    for (std::size_t skipped = 0; !ended_ && from_.starts_with(path);) {
      if (!entries || skipped == skipped_entries_max) {
        const auto rest = from_.substr(path.size());
        entries.emplace(in_, directory, rest.substr(0, std::min(rest.find('/'), rest.size()) + 1));
      }
      const auto entry = next_of(*entries);
      if (!entry) return;
      const auto key = path + entry->name() + (entry->directory() ? "/" : "");
      skipped = key < from_ ? skipped + 1 : 0;
      visit(*entry, key, std::max(moved_ms, entry->moved_ms()));
    }
  }

  /// A new page is cheaper than a trip to another partition for each further batch.
  std::optional<Entry> next_of(name_cursor& entries) try {
    return entries.next();
  } catch (const elsewhere&) {
    if (visited_ == 0) throw;
    end_early();
    return std::nullopt;
  }

  void visit(const Entry& entry, const std::string& key, std::int64_t moved_ms) {
    const auto lists_all = wish_.with_fingerprints();
    const auto is_key =
        key.size() <= machine::key_bytes_max && (lists_all || is_utf8(entry.name()));
    if (key >= from_) {
      ended_ = !key.starts_with(wish_.prefix());
      if (ended_) return;
      from_ = key + '\0';
      if (visited_ == 0) first_bytes_ = std::min(in_.source().noted_bytes(), 2 * carried_bytes_max);
      if ((is_key || lists_all) && !rows_.attempt([&] { list(entry, key, moved_ms); }))
        take_room(key);
      last_visited_ = key;
      if (!ended_ && (++visited_ >= visited_entries_max ||
                      in_.source().noted_bytes() > first_bytes_ + carried_bytes_max))
        end_early();
    }
    if (is_key && entry.directory() && !rows_.attempt([&] { walk(entry.number(), key, moved_ms); }))
      take_room(key);
  }

  void list(const Entry& entry, const std::string& key, std::int64_t moved_ms) {
    const auto& delimiter = wish_.delimiter();
    const auto cut = delimiter.empty() ? key.npos : key.find(delimiter, wish_.prefix().size());
    const auto is_prefix = entry.directory() && cut != key.npos;
    const auto file = is_prefix ? Inode() : in_.get(rows::inode / entry.number());
    // The file was replaced or removed after its entry was read, so the next page begins with it.
    in_.require_consistent(file || visited_ > 0);
    if (!file) return end_early();
    if (wish_.with_fingerprints()) return list_fingerprint(key, *file);
    const auto object = as_object(in_, *file);
    if (!object && !entry.directory()) return;
    if (cut == key.npos) {
      if (object && take_room(key))
        *reply_.add_objects() = wish_.with_tags() ? listed_for_expiry(key, *file, *object, moved_ms)
                                                  : machine::listed(key, *object);
      return;
    }
    const auto common = key.substr(0, cut + delimiter.size());
    if (common > wish_.after() && take_room(common)) reply_.add_common_prefixes(common);
    from_ = keys::after_prefix(common);
  }

  /// A directory whose path is too long is not entered, so it has no fingerprint.
  void list_fingerprint(const std::string& key, const Inode& file) {
    const auto is_key = key.size() <= machine::key_bytes_max && is_utf8(key);
    const auto object = is_key ? as_object(in_, file) : std::nullopt;
    auto item = machine::listed(key, object.value_or(v1::ObjectRecord()));
    item.set_size(file.size());
    if (key.size() <= machine::key_bytes_max || file.type() != DIRECTORY)
      item.set_fingerprint(fingerprint_of(in_, file));
    if (take_room(key)) *reply_.add_objects() = std::move(item);
  }

  bool take_room(const std::string& key) {
    bytes_ += key.size();
    if (left_ == 0 || bytes_ > machine::reply_bytes_max) {
      end_page();
      return false;
    }
    --left_;
    reply_.set_next_after(key);
    return true;
  }

  void end_early() {
    end_page();
    if (left_ > 0) reply_.set_resume_after(last_visited_);
  }

  void end_page() {
    ended_ = true;
    reply_.set_truncated(true);
  }

  const view& in_;
  const v1::ListObjects& wish_;
  v1::QueryReply& reply_;
  std::string from_;  // the least key that may still be listed
  std::uint32_t left_;
  std::size_t visited_ = 0, bytes_ = 0, first_bytes_ = 0;
  std::string last_visited_;
  gathering rows_;
  bool ended_ = false;
};

}  // namespace

void list_objects(const view& in, const v1::ListObjects& wish, v1::QueryReply& reply,
                  const std::string& top) {
  in.source().look_for_intents();
  tree_lister(in, wish, reply).list_page(top);
}

}  // namespace dunlin::files
