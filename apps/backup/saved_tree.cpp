#include "apps/backup/saved_tree.hpp"

#include "apps/backup/file_buckets.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::backup {

namespace {

constexpr std::size_t cached_rows_bytes_max = 64U << 20U, cached_pieces_max = 4;

/// Neighbouring cells mostly lie in the same pieces.
class segment_reader {
public:
  explicit segment_reader(const archive& from) : from_(from) {}

  std::string read(const v1::Layout& pages, std::uint64_t offset, std::uint64_t length) {
    std::string bytes;
    for (const auto& one : pieces_of(pages)) {
      if (bytes.size() == length) break;
      if (offset < one.length()) bytes.append(bytes_of(one), offset, length - bytes.size());
      offset -= std::min(offset, one.length());
    }
    return bytes;
  }

private:
  const std::string& bytes_of(const piece& one) {
    const auto name = from_.name_of(one);
    if (const auto found = pieces_.find(name); found != pieces_.end()) return found->second;
    if (pieces_.size() == cached_pieces_max) pieces_.clear();
    return pieces_.emplace(name, from_.get(name)).first->second;
  }

  const archive& from_;
  std::map<std::string, std::string> pieces_;
};

/// Joins the plain slices of a cell. The holes before and between them become zeros.
saved_tree::stretch flattened(std::uint64_t start, const std::vector<saved_tree::stretch>& layers) {
  saved_tree::stretch all{start, {}};
  for (const auto& one : layers) {
    all.bytes.resize(
        std::max<std::size_t>(all.bytes.size(), one.offset - start + one.bytes.size()));
    all.bytes.replace(one.offset - start, one.bytes.size(), one.bytes);
  }
  return all;
}

/// Returns in order what no later layer covers, up to `end`. Cipher texts cannot be joined.
std::vector<saved_tree::stretch> visible_parts(const std::vector<saved_tree::stretch>& layers,
                                               std::uint64_t end) {
  std::set<std::uint64_t> borders;
  for (const auto& one : layers)
    borders.insert({std::min(one.offset, end), std::min(one.offset + one.bytes.size(), end)});
  std::vector<saved_tree::stretch> parts;
  const saved_tree::stretch* last = nullptr;
  for (auto at = borders.begin(); at != borders.end() && std::next(at) != borders.end(); ++at) {
    const saved_tree::stretch* top = nullptr;
    for (const auto& one : layers)
      if (one.offset <= *at && *at < one.offset + one.bytes.size()) top = &one;
    if (top && top != last) {
      parts.push_back({*at, {}, top->cipher, top->has_pages});
      if (top->cipher.content_key() != 0)
        parts.back().cipher.set_offset(top->cipher.offset() + *at - top->offset);
    }
    if (top) parts.back().bytes.append(top->bytes, *at - top->offset, *std::next(at) - *at);
    last = top;
  }
  return parts;
}

}  // namespace

saved_tree::saved_tree(const archive& from, const v1::SavedBucket& bucket,
                       std::function<void()> meanwhile)
    : from_(from), meanwhile_(std::move(meanwhile)) {
  std::vector<files::Decision> decisions;
  for (const auto& named : bucket.uploads()) {
    meanwhile_();
    const auto rows = load(named.name());
    if (rows->versions().empty() || !rows->versions(0).has_row()) continue;
    index_[name_of(*rows->versions().rbegin())] = named.name();
    for (const auto& one : rows->versions())
      if (is_decision(one.row())) decisions.push_back(payload_in<files::Decision>(one));
  }
  for (const auto& one : decisions)
    if (one.committed()) finish_transaction(one);
}

saved_tree::row_name saved_tree::name_of(const v1::SavedVersion& saved) {
  return {saved.row().table(), saved.key(), saved.row().suffix()};
}

// A member that still has its intent has not got its writes yet.
void saved_tree::finish_transaction(const files::Decision& decided) {
  for (const auto& member : decided.members()) {
    if (!get(files::rows::intent.beside(files::first_number(member.shard())) / decided.id()))
      continue;
    for (const auto& one : member.writes())
      unfinished_[{one.table(), files::shard_key(member.shard()), one.suffix()}] =
          one.has_payload() ? std::optional(one.payload()) : std::nullopt;
  }
}

std::shared_ptr<const v1::SavedRows> saved_tree::load(const std::string& name) const {
  const std::scoped_lock held{guard_};
  if (const auto found = cache_.find(name); found != cache_.end()) return found->second;
  auto rows = std::make_shared<const v1::SavedRows>(from_.rows(name));
  if (cached_bytes_ > cached_rows_bytes_max) {
    cache_.clear();
    cached_bytes_ = 0;
  }
  cached_bytes_ += rows->ByteSizeLong();
  return cache_[name] = std::move(rows);
}

saved_tree::found_rows saved_tree::scan(const files::address& prefix) const {
  const row_name first{static_cast<std::uint32_t>(prefix.where), files::shard_key(prefix.shard),
                       prefix.suffix};
  const auto has_prefix = [&](const row_name& name) {
    return std::get<0>(name) == std::get<0>(first) && std::get<1>(name) == std::get<1>(first) &&
           std::get<2>(name).starts_with(prefix.suffix);
  };
  found_rows found;
  for (auto file = index_.lower_bound(first); file != index_.end(); ++file) {
    const auto rows = load(file->second);
    const auto& all = rows->versions();
    for (auto one = std::ranges::lower_bound(all, first, {}, name_of);
         one != all.end() && has_prefix(name_of(*one)); ++one)
      found[one->row().suffix().substr(prefix.suffix.size())] = *one;
    if (!has_prefix(file->first)) break;
  }
  for (auto one = unfinished_.lower_bound(first);
       one != unfinished_.end() && has_prefix(one->first); ++one) {
    const auto rest = std::get<2>(one->first).substr(prefix.suffix.size());
    if (one->second)
      found[rest].mutable_row()->mutable_record()->set_payload(*one->second);
    else
      found.erase(rest);
  }
  return found;
}

files::Inode saved_tree::inode(std::uint64_t number) const {
  auto found = get(files::rows::inode / number);
  if (!found) throw damage{fmt::format("the backup lacks the inode {}", number)};
  return std::move(*found);
}

std::map<std::string, files::Entry> saved_tree::entries(std::uint64_t directory) const {
  std::set<std::uint64_t> leaves{directory};
  for (const auto& [rest, saved] : scan(files::rows::array / directory)) {
    const auto array = payload_in<files::LeafArray>(saved);
    for (const auto id : array.leaves()) {
      leaves.insert(id);
      // A leaf in the middle of a split has handed some entries to its heir.
      leaves.insert(get(files::rows::leaf / id).value_or(files::Leaf()).heir());
    }
  }
  leaves.erase(0);
  std::map<std::string, files::Entry> all;
  for (const auto id : leaves)
    for (const auto& [rest, saved] : scan(files::rows::by_cookie / id)) {
      const auto entry = payload_in<files::Entry>(saved);
      all[entry.name()] = entry;
    }
  return all;
}

void saved_tree::walk(
    const std::function<bool(const std::string& path, const files::Entry&)>& visit) const {
  std::vector<std::pair<std::string, std::uint64_t>> waiting{{"", files::root_inode}};
  std::set<std::uint64_t> seen;  // a recovery can leave a cycle
  while (!waiting.empty()) {
    const auto [above, directory] = std::move(waiting.back());
    waiting.pop_back();
    for (const auto& [name, entry] : entries(directory)) {
      meanwhile_();
      if (visit(above + name, entry) && entry.directory() && seen.insert(entry.number()).second)
        waiting.emplace_back(above + name + "/", entry.number());
    }
  }
}

std::map<std::uint64_t, files::Cell> saved_tree::cells(const files::Inode& file) const {
  std::map<std::uint64_t, files::Cell> all;
  for (const auto& [rest, saved] : scan(files::rows::cell / file.number()))
    if (const auto offset = keys::read_number(rest) * files::cell_bytes; offset < file.size())
      all[offset] = payload_in<files::Cell>(saved);
  return all;
}

bool saved_tree::is_whole(const files::Inode& file) const {
  for (const auto& [offset, cell] : cells(file))
    for (const auto& slice : cell.slices())
      if (scan(files::rows::segment.beside(file.number()) / slice.segment()).empty()) return false;
  return true;
}

void saved_tree::read(const files::Inode& file,
                      const std::function<void(const stretch&)>& take) const {
  segment_reader pages(from_);
  const auto read_slice = [&](std::uint64_t start, const files::Cell::Slice& slice) {
    stretch made{start + slice.offset(), {}};
    const auto found = scan(files::rows::segment.beside(file.number()) / slice.segment());
    if (found.empty()) throw damage{"the backup lacks some bytes of a file"};
    const auto& saved = found.begin()->second;
    const auto segment = payload_in<files::Segment>(saved);
    const auto& body = segment.body().bytes();
    const auto from = slice.segment_offset();
    made.has_pages = !saved.parts().empty();
    made.bytes = made.has_pages
                     ? pages.read(saved.parts(0).layout(), from, slice.length())
                     : body.substr(std::min<std::uint64_t>(from, body.size()), slice.length());
    if (made.bytes.size() != slice.length()) throw damage{"the backup lacks some bytes of a file"};
    if (segment.has_cipher())
      (made.cipher = segment.cipher()).set_offset(segment.cipher().offset() + from);
    return made;
  };
  for (const auto& [start, cell] : cells(file)) {
    std::vector<stretch> layers;
    for (const auto& slice : cell.slices())
      layers.push_back(read_slice(start, slice));
    if (std::ranges::all_of(layers, [](const auto& one) { return one.cipher.content_key() == 0; }))
      layers = {flattened(start, layers)};
    for (const auto& one : visible_parts(layers, file.size()))
      take(one);
  }
}

}  // namespace dunlin::backup
