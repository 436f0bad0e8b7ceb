// An S3 listing of the tree. A depth-first walk by name visits the keys in their order.
#include "actors/partition/files/operations.hpp"
#include "actors/partition/machine/commands.hpp"

#include <boost/locale/utf.hpp>

namespace dunlin::files {

namespace {

constexpr std::size_t visited_entries_max = 5000, entries_per_scan = 32;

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

  void walk(std::uint64_t directory, const std::string& path) {
    for (std::string next; !ended_ && from_.starts_with(path);) {
      const auto rest = from_.substr(path.size());
      next = std::max(next, rest.substr(0, std::min(rest.find('/'), rest.size()) + 1));
      const auto some = in_.scan(rows::by_name / directory, entries_per_scan, next);
      for (const auto& one : some)
        if (!ended_) visit(one.value, path + one.value.name() + (one.value.directory() ? "/" : ""));
      if (some.size() < entries_per_scan) return;
      next = some.back().rest + '\0';
    }
  }

private:
  void visit(const Entry& entry, const std::string& key) {
    const auto is_key = key.size() <= machine::key_bytes_max && is_utf8(entry.name());
    if (key >= from_) {
      ended_ = !key.starts_with(wish_.prefix());
      if (ended_) return;
      from_ = key + '\0';
      if (is_key) list(entry, key);
      if (!ended_ && ++visited_ >= visited_entries_max) {
        end_page();
        if (left_ > 0) reply_.set_resume_after(key);
      }
    }
    if (is_key && entry.directory()) walk(entry.number(), key);
  }

  void list(const Entry& entry, const std::string& key) {
    const auto object = as_object(in_, in_.inode(entry.number()));
    if (!object && !entry.directory()) return;
    const auto& delimiter = wish_.delimiter();
    const auto cut = delimiter.empty() ? key.npos : key.find(delimiter, wish_.prefix().size());
    if (cut == key.npos) {
      if (object && take_room(key)) *reply_.add_objects() = machine::listed(key, *object);
      return;
    }
    const auto common = key.substr(0, cut + delimiter.size());
    if (common > wish_.after() && take_room(common)) reply_.add_common_prefixes(common);
    from_ = keys::after_prefix(common);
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

  void end_page() {
    ended_ = true;
    reply_.set_truncated(true);
  }

  const view& in_;
  const v1::ListObjects& wish_;
  v1::QueryReply& reply_;
  std::string from_;  // the least key that may still be listed
  std::uint32_t left_;
  std::size_t visited_ = 0, bytes_ = 0;
  bool ended_ = false;
};

}  // namespace

void list_objects(const view& in, const v1::ListObjects& wish, v1::QueryReply& reply) {
  tree_lister(in, wish, reply).walk(root_inode, "");
}

}  // namespace dunlin::files
